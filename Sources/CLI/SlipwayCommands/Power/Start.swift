import ArgumentParser
import ClusterModel
import Operations

struct Start: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "start", abstract: "Start a stopped cluster.", subcommands: [StartClusterCommand.self])
}

struct StartClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Start a cluster's existing machines and their services.",
        usage: "slipway start cluster <name> [--yes] [options]",
        discussion: """
            Like update, but no machine is created or removed: a changed number of machines waits for the next update. Use it to bring a \
            local cluster back after a reboot.
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let preview = Preview(console: Console.current, options: run)
        try await CommandContext.with(store, run: run) { context in
            let result = try await StartCluster(context)(name, yes: run.yes) { preview.show($0) }
            try preview.finish(result)
        }
    }
}
