import Bootstrap
import ClusterModel

extension MachineDriver {
    /// For the whole installation, pauses between its tries included.
    private static let installPatience: Duration = .seconds(900)

    /// Has the machine install what the check found missing, where it has the means: at its first boot an archive may have been
    /// out of reach.
    /// - Throws: `.failed`, naming what is missing all the same.
    func installMissing(_ checked: HostResult, check: String, on machine: String, context: StepContext) async throws {
        var checked = checked
        var log: [String] = []
        let packages = Set(RequiredTools.missing(in: checked.text).map(\.package)).sorted()
        if !packages.isEmpty {
            context.progress("installing \(packages.joined(separator: ", "))")
            let endpoint = try await login.endpoint(machine, state: await context.state())
            let installer = MachineRequest.packageInstaller
            let installed = try await login.hosts.run(
                "[ ! -x \(installer) ] || \(installer) \(packages.shellWords)", on: endpoint, timeout: Self.installPatience)
            log = (installed.text + installed.errorText).split(separator: "\n").suffix(15).map(String.init)
            checked = try await login.hosts.run(check, on: endpoint, timeout: .seconds(20))
        }
        guard checked.exitStatus != 0 else { return }
        let missing = RequiredTools.missing(in: checked.text).map { "\($0.program) (package \($0.package))" }
        throw SlipwayError(
            .failed, doing: "checking what the machine's system has",
            cause: missing.isEmpty ? "the check ended with status \(checked.exitStatus)" : "missing: \(missing.joined(separator: ", "))",
            hint: log.isEmpty
                ? "use an image that has them" : "let the machine reach its archive of packages, or use an image that has them",
            log: log)
    }
}
