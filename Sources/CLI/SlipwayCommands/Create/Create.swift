import ArgumentParser

struct Create: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "create",
        abstract: "Create a cluster or a pool.", subcommands: [CreateClusterCommand.self, CreatePoolCommand.self])
}
