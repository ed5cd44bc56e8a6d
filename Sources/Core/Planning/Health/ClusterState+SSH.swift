public import ClusterModel

extension ClusterState {
    /// Returns the command that runs `command` on a machine. Its words are quoted twice, because the machine's shell splits them again.
    public func ssh(_ machine: String, _ command: ShellCommand) -> ShellCommand {
        "slipway ssh \(name) \(machine) -- \(words: command.words.map(\.shellWord))"
    }
}
