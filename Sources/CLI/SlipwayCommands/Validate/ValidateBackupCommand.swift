import ArgumentParser
import ClusterModel
import Operations

struct ValidateBackupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Open a backup on this computer, and show the effect of restoring it.",
        usage: "slipway validate backup <name> [<backup>] [-o <output>] [options]",
        discussion: """
            Starts the backup in a throwaway etcd and API server, decrypts its Secrets, and lists the objects that a restore would lose \
            and bring back. It takes no lock, doesn't change the cluster, and also works after the cluster is gone. If the \
            newest backup is only on a machine, it also tests the newest one that would survive the machines.

            Exits with 2 if the backup is damaged, a key is missing, or the backup doesn't start.
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Argument(help: "A backup ID from get backups, or a file created by etcdctl snapshot save. Default: the newest backup.")
    var backup: String?
    @Option(help: ArgumentHelp("Where to get the binaries. Default: the spec's source.", valueName: "source")) var assets: String?
    @Option(name: .shortAndLong, help: "table, json or yaml.") var output: OutputFormat = .table
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let console = Console.current
        let server = ThrowawayServer(assets: assets, environment: CommandEnvironment.current.environment) { console.quote($0) }
        let report = try await CommandContext.with(store) { context in
            try await ValidateBackup(context, read: { try await server.objects(in: $0) })(name, backup: backup)
        }
        console.print(try Render.document("BackupReport", report, as: output) { BackupReportText.text(report) })
    }
}
