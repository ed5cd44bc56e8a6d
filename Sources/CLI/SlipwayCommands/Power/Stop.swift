import ArgumentParser
import ClusterModel
import Operations

struct Stop: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "stop", abstract: "Stop a cluster's machines.", subcommands: [StopClusterCommand.self])
}

struct StopClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Stop a cluster's machines but keep disks, network and addresses.",
        usage: "slipway stop cluster <name> [--yes] [options]",
        discussion: """
            Stops the workers, then the control plane, and etcd last. The cluster is unavailable until you run: \
            slipway start cluster NAME --yes
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let console = Console.current
        let preview = Preview(console: console, options: run)
        try await CommandContext.with(store, run: run) { context in
            let result = try await StopCluster(context)(name, yes: run.yes) { preview.show($0) }
            try preview.finish(result)
        }
    }
}
