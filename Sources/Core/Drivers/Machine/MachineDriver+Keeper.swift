import Bootstrap
import ClusterModel

extension MachineDriver {
    /// Copies the running Slipway to a control plane machine, if its keeper has no package.
    ///
    /// A copy that can't run there is only a warning, because it must not block a repair of the control plane.
    func copyKeeperProgram(for input: NodeContentInput, state: ClusterState, context: StepContext) async throws {
        guard input.role == .controlPlane, let keeper = input.keeper else { return }
        try await copyKeeperToken(to: input.machine, state: state)
        guard keeper.package == nil, let program else { return }
        let endpoint = try await login.endpoint(input.machine, state: state)
        // Another build of the same release must not replace a working keeper: it may be for another architecture.
        let check = { try await login.hosts.run(KeeperProgram.activationScript, on: endpoint) }
        guard try await check().exitStatus != 0 else { return }
        let files = try await program().enumerated().map { index, file in
            (
                file: file,
                path: index == 0 ? KeeperProgram.executable : "\(KeeperProgram.libraries)/\(file.path.split(separator: "/").last ?? "")"
            )
        }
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
