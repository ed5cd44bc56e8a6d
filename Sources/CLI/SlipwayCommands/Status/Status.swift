import ArgumentParser
import ClusterModel
import Operations

struct StatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show a cluster's health, machines, pending changes and last runs.",
        usage: "slipway status [<name>] [--watch] [-o <output>] [options]",
        discussion: """
            Takes no lock, so it also works while another command runs. If not all machines fit on the screen, those that need \
            attention come first. Exits with 0 even if the cluster is unhealthy; use slipway validate cluster in scripts.

            Examples:
              slipway status
              slipway status demo --watch
              slipway status demo -o json
            """)

    @Argument(help: "The cluster's name. Default: the only one in the store.", completion: NameCompletion.clusters) var name: String?
    @Flag(name: .shortAndLong, help: "Keep the status up to date until you press Ctrl-C.") var watch = false
    @Option(help: ArgumentHelp("With --watch, the pause between two checks. Default: 5s.", valueName: "duration")) var interval: Seconds?
    @Option(name: .shortAndLong, help: "table, json or yaml.") var output: OutputFormat = .table
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func validate() throws {
        guard let interval else { return }
        if !watch { throw ValidationError("--interval needs --watch") }
        if interval.value <= 0 { throw ValidationError("--interval must be at least 1s") }
    }

    func run() async throws {
        guard let cluster = name else { throw MissingClusterName() }
        let commandEnvironment = CommandEnvironment.current
        let console = commandEnvironment.console
        try await CommandContext.with(store) { context in
            let read = ReadStatus(context)
            if watch {
                var screen = StatusWatch(console: console, output: output, terminal: commandEnvironment.terminal)
                return try await read.watch(cluster, every: interval?.duration ?? .seconds(5)) { try screen.show($0) }
            }
            let status = try await read(cluster)
            console.print(
                try Render.document(StatusText.kind, status, as: output) { StatusText(status: status, page: console.output).text })
            if let failure = status.failure { throw failure }
        }
    }
}
