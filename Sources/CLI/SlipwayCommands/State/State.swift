import ArgumentParser

struct StateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "state", abstract: "Print or move a cluster's state, or rotate the key for its secrets.",
        subcommands: [StatePull.self, StateMove.self, StateRotateKey.self])
}
