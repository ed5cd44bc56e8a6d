import ArgumentParser
import ClusterModel
import Operations

struct Clean: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "clean", abstract: "Clean a host that was removed while it was down.", subcommands: [CleanHostCommand.self])
}

struct CleanHostCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "host",
        abstract: "Take the cluster's services, keys and data off a removed host.",
        usage: "slipway clean host <name> <host> [--forget] [--yes] [options]",
        discussion: """
            A host that is removed from the spec while it is down keeps the cluster's keys and etcd's data, and starts its services \
            again when it boots. This restores its original configuration, as an update would, and changes nothing else. Volumes stay.

            If the state is lost or Slipway can't log in, run slipway-clean-host --yes on the host instead.
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Argument(help: "The host's address, as slipway get hosts lists it.") var host: String
    @Flag(help: "Only record the host as cleaned, because you have cleaned it, erased its disk or rotated the keys.") var forget = false
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let preview = Preview(console: Console.current, options: run)
        try await CommandContext.with(store, run: run) { context in
            let result = try await CleanHost(context)(name, host: host, forgets: forget, yes: run.yes) { plan in
                // An empty plan would be shown as a cluster that matches its spec.
                if !plan.isEmpty || run.output != .table { preview.show(plan) }
            }
            try preview.finish(result)
        }
    }
}
