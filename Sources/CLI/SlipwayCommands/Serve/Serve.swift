import ArgumentParser
import ClusterModel
import Foundation
import Operations
import StateStore
import UnaryRPC

struct Serve: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "serve",
        abstract: "Continuously watch clusters, repair their workers and scale their pools.",
        discussion: """
            The keeper starts stopped workers, replaces missing ones, and restarts or replaces those whose nodes stay down, within the \
            limits of spec.repair. It resizes pools for the autoscaler add-on. It never applies a spec or resumes your commands, and \
            yields to any command that needs the lock. Without --yes it only logs what it would do. For its options, see slipway \
            serve run --help.

            Examples:
              slipway serve                    # watches all clusters in the store
              slipway serve demo --yes --port 9478
              slipway serve pause demo --for 2h
              slipway serve resume demo
            """,
        subcommands: [ServeRun.self, ServePause.self, ServeResume.self], defaultSubcommand: ServeRun.self)
}

struct ServeRun: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Run the keeper. This is the default command.",
        usage: "slipway serve [<names> ...] [--yes] [--sockets <folder>] [options]",
        discussion: "On Ctrl-C or SIGTERM it finishes running steps and exits with 0. It never prompts for a passphrase or password.")

    @Argument(help: "The clusters. Default: all, including future ones.", completion: NameCompletion.clusters) var names: [String] = []
    @Flag(name: .long, help: "Make repairs instead of only logging them.") var yes = false
    @Option(name: .long, help: "Serve /healthz and /metrics on this port of 127.0.0.1; 0 picks a free one.") var port: Int?
    @Option(name: .long, help: "Serve --port on this IPv4 address instead; 0.0.0.0 for all.") var address: String?
    @Option(name: .long, help: ArgumentHelp("Serve your own cluster-autoscaler at NAME.sock in this folder.", valueName: "folder"))
    var sockets: String?
    @Flag(name: .long, help: "Reach machines at their addresses in the cluster's network.") var inside = false
    @Option(name: .shortAndLong, help: "Format of the log on standard error: table or json.") var output: LogFormat = .table
    @Option(name: .long, help: ArgumentHelp("Log level.", valueName: "level")) var logLevel: LogLevel = .info
    @OptionGroup(title: StoreOptions.title) var store: StoreAccess

    mutating func validate() throws {
        guard (0...65535).contains(port ?? 0) else { throw ValidationError("--port must be between 0 and 65535") }
        guard address == nil || port != nil else { throw ValidationError("--address needs --port") }
        guard IPv4Address(address ?? "127.0.0.1") != nil else { throw ValidationError("--address must be an IPv4 address") }
        guard sockets == nil || yes else {
            throw ValidationError("--sockets needs --yes: otherwise cluster-autoscaler would drain nodes in a dry run")
        }
    }

    func run() async throws {
        var commandEnvironment = CommandEnvironment.current
        commandEnvironment.answer = { nil }
        commandEnvironment.promptSecret = { _ in nil }
        if output == .json { commandEnvironment.console.json = JSONLines() }
        try await CommandEnvironment.$current.withValue(commandEnvironment) { try await serve(in: CommandEnvironment.current) }
    }

    private func serve(in commandEnvironment: CommandEnvironment) async throws {
        let console = commandEnvironment.console
        let lines = EventLines(console: console, json: output == .json, level: logLevel)
        let show: @Sendable (RunEvent) -> Void = { event in
            // The keeper's own messages aren't part of a run, so they have no elapsed time.
            guard !lines.json, event.kind == .message else { return lines.show(event) }
            guard lines.level >= .info else { return }
            console.quote(
                "\(event.time.formatted(.iso8601)) " + (event.address.map { "\($0): " } ?? "")
                    + event.completed(by: console.invocation).message)
        }
        let stop = Interrupt()
        let signals = commandEnvironment.handlesSignals ? Signals(stop, outlivesTerminal: yes, say: { console.quote($0) }) : nil
        defer { signals?.stop() }
        let opened = try store.store()
        if yes, let folder = opened as? FileStateStore { try folder.checkOwner() }
        let overrides = try commandEnvironment.overrides(opened) { commandEnvironment.variable($0) }
        let isInside = inside
        var keeper = Keeper(store: overrides.store, run: commandEnvironment.run, acts: yes, stop: stop, emit: show) { interrupt in
            let connections = ConnectionScope { (place: CloudLocation) throws -> Infrastructure in
                var infrastructure = try overrides.infrastructure(place) ?? commandEnvironment.infrastructure(place, { console.say($0) })
                infrastructure.isInside = isInside
                return infrastructure
            }
            let context = OperationContext(
                run: commandEnvironment.run, store: overrides.store, infrastructure: { try connections.infrastructure($0) },
                interrupt: interrupt, emit: show
            )
            return Keeper.ConnectionScope(context) { await connections.close() }
        }
        keeper.isInside = isInside
        keeper.connect = { try await AutoscalerService(scaler: $0).connect() }
        if let sockets {
            keeper.listen = { cluster, scaler in
                let path = "\(sockets)/\(cluster).sock"
                let server = try await AutoscalerService(scaler: scaler).listen(at: path)
                return Keeper.Listener(isReachable: { FileManager.default.fileExists(atPath: path) }, close: { await server.close() })
            }
        }
        var server: StatusServer?
        if let port {
            let address = address ?? "127.0.0.1"
            let started = try await StatusServer(address: address, port: port, board: keeper.board)
            console.say("serving /healthz and /metrics at http://\(address):\(started.port)")
            server = started
        }
        defer { server?.close() }
        try await keeper.serve(names)
    }
}

struct ServePause: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pause", abstract: "Temporarily pause the keepers of a cluster.",
        usage: "slipway serve pause <name> --for <duration> [options]",
        discussion: "A repair in progress is interrupted, and resumes after the pause.")

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Option(name: .customLong("for"), help: ArgumentHelp("How long, for example 2h or 3d.", valueName: "duration")) var time: Seconds
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    mutating func validate() throws {
        guard time.value > 0 else { throw ValidationError("--for must be longer than 0s") }
    }

    func run() async throws {
        let console = Console.current
        let end = try await CommandContext.with(store) { try await PauseKeeper($0)(name, for: time) }
        console.say(
            "keepers are paused for cluster \(name) until \(end.formatted(.iso8601)); \(slipway: "serve resume \(name)") ends the pause")
    }
}

struct ServeResume: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume", abstract: "End a pause.", usage: "slipway serve resume <name> [options]")

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let console = Console.current
        try await CommandContext.with(store) { try await PauseKeeper($0).resume(name) }
        console.say("keepers may now repair and scale cluster \(name)")
    }
}

extension Table {
    /// Appends a KEEPER column if any cluster has a keeper. The rows must correspond to `clusters`.
    func withKeepers(of clusters: [Inspect.ClusterSummary]) -> Table {
        guard clusters.contains(where: { $0.keeper != nil }) else { return self }
        var table = Table(headings + ["KEEPER"])
        for (row, cluster) in zip(rows, clusters) { table.rows.append(row + [cluster.keeper?.phase ?? "-"]) }
        return table
    }
}
