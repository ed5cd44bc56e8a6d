import Bootstrap
import ClusterModel

extension MachineDriver {
    /// The timeout for the whole installation, including pauses between retries.
    private static let installTimeout: Duration = .seconds(900)

    /// Installs the packages that the check found missing, if the machine has an installer. The package repository may have been
    /// unreachable during the first boot.
    /// - Throws: `.failed` with the programs that are still missing.
    func installMissing(_ checked: HostResult, check: HostScript, on machine: String, context: StepContext) async throws {
        var checked = checked
        var log: [String] = []
        let packages = Set(RequiredTools.missing(in: checked.text).map(\.package)).sorted()
        if !packages.isEmpty {
            context.progress("installing \(packages.joined(separator: ", "))")
            let state = await context.state()
            let endpoint = try await login.endpoint(machine, state: state)
            let installer = MachineRequest.packageInstaller
            let installed = try await login.hosts.run(
                HostScript(.installPackages, "[ ! -x \(installer) ] || \(installer) \(packages.shellWords)"), behind: state.proxy,
                on: endpoint, timeout: Self.installTimeout)
            log = (installed.text + installed.errorText).split(separator: "\n").suffix(15).map(String.init)
            checked = try await login.hosts.run(check, on: endpoint, timeout: .seconds(20))
        }
        guard checked.exitStatus != 0 else { return }
        guard RequiredTools.missing(in: checked.text) != [RequiredTools.authorities] else {
            let package = RequiredTools.authorities.package
            return context.warn("\(machine) can't pull images from public registries until its package \(package) is installed")
        }
        let missing = RequiredTools.missing(in: checked.text).map { "\($0.program) (package \($0.package))" }
        throw SlipwayError(
            .failed, doing: "checking for required programs",
            cause: missing.isEmpty ? "the check ended with status \(checked.exitStatus)" : "missing: \(missing.joined(separator: ", "))",
            hint: log.isEmpty
                ? "use an image that has them" : "let the machine reach its package repository, or use an image that has them",
            log: log)
    }
}
