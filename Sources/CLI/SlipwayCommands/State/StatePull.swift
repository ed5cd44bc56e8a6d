import ArgumentParser
import ClusterModel
import Operations

struct StatePull: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pull", abstract: "Print a cluster's state. Changes nothing.",
        usage: "slipway state pull <name> [--serial <n>] [-o <output>] [options]",
        discussion: """
            The state records the cluster's identity, machines, high-water marks and spec. It has no keys, logins or secret files, but it \
            shows the spec's scripts and other files. It can't be pushed back: only cluster operations change it.
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Option(help: ArgumentHelp("Print an earlier version, as listed by get state history.", valueName: "n")) var serial: Int?
    @Option(name: .shortAndLong, help: "json or yaml.") var output: OutputFormat = .json
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let console = Console.current
        let state = try await CommandContext.with(store) { try await Inspect($0).state(name, serial: serial) }
        console.printUnfiltered(output == .yaml ? try Render.yaml(state) : try Render.json(state))
    }
}
