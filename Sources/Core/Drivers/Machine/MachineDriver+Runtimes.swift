import Bootstrap
import ClusterModel

extension MachineDriver {
    /// Throws if the machine lacks a file of one of its runtimes. The node then doesn't get the label that attracts the runtime's pods.
    func requireRuntimes(of input: NodeContentInput, state: ClusterState) async throws {
        guard let script = try RuntimeCheck.script(for: input) else { return }
        let doing = "checking its container runtimes"
        let missing = try await login.run(script, on: input.machine, state: state, doing: doing).text.split(separator: "\n")
        guard !missing.isEmpty else { return }
        throw SlipwayError(
            .failed, at: Address(.host, input.machine), doing: doing,
            cause: TerminalText.clean(missing.joined(separator: ", ")) + " (Slipway doesn't install runtimes)",
            hint: "install it with setupScript or in the machine's image, then run: \(slipway: "update cluster \(state.name) --yes")")
    }
}
