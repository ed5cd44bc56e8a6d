import ArgumentParser
import ClusterModel
import Foundation
import Operations

struct GetState: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "state", abstract: "Show a cluster's state history.", subcommands: [GetStateHistory.self])
}

struct GetStateHistory: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "history", abstract: "List the stored versions of a cluster's state.",
        usage: "slipway get state history <name> [-o <output>] [options]",
        discussion: "Versions are listed oldest first, with their changes. slipway state pull NAME --serial N prints one.")
    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @OptionGroup var options: GetOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        try await options.print("StateHistory", from: store, { Render.List(items: try await $0.history(name)) }) { list in
            var table = Table("SERIAL", "WRITTEN", "PHASE", "MACHINES", "CHANGES")
            for state in list.items {
                let when = state.written.map { $0.formatted(.iso8601) } ?? "now"
                table.add("\(state.serial)", when, state.phase, "\(state.machines.count)", Self.summary(state.changes))
            }
            return table.text
        }
    }

    private static let named = 2

    private static func summary(_ changes: [String]) -> String {
        guard !changes.isEmpty else { return "-" }
        let more = changes.count - named
        return changes.prefix(named).joined(separator: "; ") + (more > 0 ? "; and \(more) more" : "")
    }
}
