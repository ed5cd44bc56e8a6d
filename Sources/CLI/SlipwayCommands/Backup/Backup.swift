import ArgumentParser
import ClusterModel
import Operations

struct Backup: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup",
        abstract: "Back up a cluster's objects.", subcommands: [BackupClusterCommand.self])
}

struct BackupClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Save an encrypted etcd snapshot of a cluster in the state store.",
        usage: "slipway backup cluster <name> [--keep <n>] [-o <output>] [options]",
        discussion: """
            A backup is an etcd snapshot plus the cluster's spec and secrets: enough to re-create the cluster, even after it is deleted. \
            It doesn't include volume data. It needs neither a lock nor an etcd leader, so it can run on a timer alongside other \
            commands.
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Option(help: ArgumentHelp("Keep only the cluster's newest n backups in the state store.", valueName: "n")) var keep: Int?
    @Option(name: .shortAndLong, help: "table, json or yaml.") var output: OutputFormat = .table
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func validate() throws {
        if let keep, keep < 1 { throw ValidationError("--keep must be at least 1, because it counts the new backup.") }
    }

    func run() async throws {
        let console = Console.current
        let backup = try await CommandContext.with(store) { try await BackupCluster($0)(name, keep: keep) }
        console.print(
            try Render.document("Backup", backup, as: output) {
                "backup \(backup.id) of cluster \(name), \(GetBackups.size(backup.size)), is in \(backup.places.joined(separator: ", "))\n"
            })
    }
}
