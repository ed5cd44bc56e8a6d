import Bootstrap
import ClusterModel

extension MachineDriver {
    /// Gives the keeper the token that this command uses, because a cloud without roles has no other way to let it make repairs.
    private func copyKeeperToken(for input: NodeContentInput, state: ClusterState) async throws {
        guard input.role == .controlPlane, input.keeper != nil, let variable = input.provider.traits.credentialVariables.first,
            let cloudToken
        else {
            return
        }
        let line: [UInt8] = Array("\(variable)=".utf8) + cloudToken.reveal() + Array("\n".utf8)
        try await login.hosts.upload(
            .bytes(line), to: KeeperToken.path, mode: 0o600, on: login.endpoint(input.machine, state: state), timeout: .seconds(30))
    }

    /// Copies the running Slipway to a control plane machine, if its keeper has no package.
    ///
    /// A copy that can't run there is only a warning, because it must not block a repair of the control plane.
    func copyKeeperProgram(for input: NodeContentInput, state: ClusterState, context: StepContext) async throws {
        try await copyKeeperToken(for: input, state: state)
        guard input.role == .controlPlane, let keeper = input.keeper, keeper.package == nil else { return }
        let files = try await program().enumerated().map { index, file in
            (
                file: file,
                path: index == 0 ? KeeperProgram.executable : "\(KeeperProgram.libraries)/\(file.path.split(separator: "/").last ?? "")"
            )
        }
        guard !files.isEmpty else { return }
        let endpoint = try await login.endpoint(input.machine, state: state)
        // Another build of the same release must not replace a working keeper: it may be for another architecture.
        let check = { try await login.hosts.run(KeeperProgram.activationScript, on: endpoint) }
        guard try await check().exitStatus != 0 else { return }
        let present = try await digests(files.map(\.path), on: input.machine, state: state)
        context.progress("copying Slipway for the keeper, \(files.map(\.file.size).reduce(0, +) / 1_000_000) MB")
        // The executable goes last, so that it never runs with the machine's own versions of its libraries.
        for (file, path) in files.reversed() where present[path] != file.sha256 { try await upload(file, to: path, on: endpoint) }
        let result = try await check()
        guard result.exitStatus != 0 else { return }
        let reason = TerminalText.clean(String(result.errorText.split(separator: "\n").last ?? ""))
        context.warn("this Slipway doesn't run on \(input.machine) (\(reason)): set keeper.package to a tarball for its architecture")
    }
}
