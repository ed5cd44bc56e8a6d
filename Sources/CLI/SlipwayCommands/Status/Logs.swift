import ArgumentParser
import ClusterModel
import Foundation
import Operations

struct LogsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "logs", abstract: "Show the machines' journals, merged by time.",
        usage: "slipway logs [<name>] [--unit <unit>] [--follow] [options]",
        discussion: """
            The control plane and kubelet run as systemd units, so kubectl logs doesn't have them. This reads them over SSH, also \
            while the API is down. Times are in UTC. Exits with 69 if a machine can't be read, after showing the others.

            Examples:
              slipway logs demo --unit etcd --since 1h
              slipway logs demo --machine demo-nodes-a-1 --follow
            """)

    @Argument(help: "The cluster's name. Default: the only one in the store.", completion: NameCompletion.clusters) var name: String?
    @Option(
        name: .shortAndLong, help: "A systemd unit or a pattern. Can be repeated. Default: those of Kubernetes and Slipway.",
        completion: .list(NodeService.allCases.map(\.rawValue)))
    var unit: [String] = []
    @Option(
        help: ArgumentHelp("A machine or a pool. Can be repeated. Default: all nodes.", valueName: "name"),
        completion: NameCompletion.machines)
    var machine: [String] = []
    @Option(help: ArgumentHelp("How far to go back. Default: 10m.", valueName: "duration")) var since: Seconds?
    @Flag(name: .shortAndLong, help: "Keep showing new entries until you press Ctrl-C.") var follow = false
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func validate() throws {
        if let since, since.value <= 0 { throw ValidationError("--since must be at least 1s") }
        if let invalid = unit.first(where: { $0.wholeMatch(of: /[A-Za-z0-9*][A-Za-z0-9*@:._\-]*/) == nil }) {
            throw ValidationError("\(TerminalText.quoted(invalid)) is not the name of a unit")
        }
    }

    func run() async throws {
        guard let cluster = name else { throw MissingClusterName() }
        let console = Console.current
        let query = JournalQuery(units: unit, since: since ?? Seconds(600))
        let format = Date.ISO8601FormatStyle(includingFractionalSeconds: true)
        var isEmpty = true
        try await CommandContext.with(store) { context in
            try await ReadLogs(context, query: query, machines: machine)(cluster, follows: follow) { entries in
                if !entries.isEmpty { console.print(entries.map { "\(format.format($0.time)) \($0.machine) \($0.text)\n" }.joined()) }
                isEmpty = isEmpty && entries.isEmpty
                return console.outputs?.isDataLost != true
            }
        }
        if isEmpty, !follow { console.say("no entries in the last \(since ?? Seconds(600)); check the unit's name, or raise --since") }
    }
}
