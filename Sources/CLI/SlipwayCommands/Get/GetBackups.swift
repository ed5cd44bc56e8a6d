import ArgumentParser
import Foundation
import Operations

struct GetBackups: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backups", abstract: "List a cluster's backups and etcd snapshots, and where they are.",
        usage: "slipway get backups <name> [-o <output>] [options]",
        discussion: "Each control plane machine takes etcd snapshots automatically; slipway backup cluster puts one in the state store.")
    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @OptionGroup var options: GetOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        try await options.print("BackupList", from: store, { Render.List(items: try await $0.backups(name)) }) { list in
            guard !list.items.isEmpty else { return "no backups\n" }
            var table = Table("ID", "TAKEN", "SIZE", "WHERE")
            for backup in list.items {
                table.add(
                    backup.id, backup.taken.map { $0.formatted(.iso8601) } ?? "-", Self.size(backup.size),
                    backup.places.joined(separator: ",") + (backup.earlierCluster.map { " (earlier cluster \($0))" } ?? ""))
            }
            return table.text
        }
    }

    static func size(_ bytes: Int) -> String { bytes < 1_000_000 ? "\((bytes + 999) / 1000) kB" : "\((bytes + 999_999) / 1_000_000) MB" }
}
