import ArgumentParser
import ClusterModel
import Operations
import PKI

struct Restore: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Restore a cluster from a backup.", subcommands: [RestoreClusterCommand.self])
}

struct RestoreClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Restore a cluster's objects from a backup, and update the cluster to match its spec.",
        usage: "slipway restore cluster <name> [--from <cluster>] [--yes] [options]",
        discussion: """
            Use it when the control plane has lost its quorum, its data or all of its machines, or to recover objects deleted by mistake. \
            Anything written to the API after the backup is lost. Workers and their pods keep running. A deleted cluster is re-created \
            with new machines. If interrupted, run the same command again to resume. If hosts of yours are dead, pass a spec \
            without them with -f.

            With --from, a new cluster is created from the spec and objects of another cluster, which keeps running. On your own \
            hosts, list the copy's hosts in a spec file, and add -f.
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Option(
        help: ArgumentHelp("Create a copy of this cluster from its backup.", valueName: "cluster"), completion: NameCompletion.clusters)
    var from: String?
    @Option(
        help: ArgumentHelp(
            "A backup ID from get backups, or a file created by etcdctl snapshot save. Default: the newest data on a "
                + "machine or in a backup.",
            valueName: "id|file"))
    var backup: String?
    @Option(
        name: .shortAndLong, help: ArgumentHelp("A new spec, stored with --yes, or that of the copy. Repeatable.", valueName: "file"),
        completion: .file())
    var file: [String] = []
    @OptionGroup var strictFiles: StrictFilesOption
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    mutating func validate() throws {
        if from == name { throw ValidationError("--from must name a different cluster") }
    }

    func run() async throws {
        let preview = Preview(console: Console.current, options: run)
        let (_, spec) = try await SpecFile.target(name: name, file: file, console: Console.current)
        try await CommandContext.with(store, run: run) { context in
            let results = try await RestoreCluster(context)(
                name, from: from, spec: spec, backup: backup, yes: run.yes, preview: preview.show)
            try preview.finish(stages: results)
            guard run.yes else { return }
            try await KubeconfigFile.current.exportCreated(
                name, ttl: AdminCertificate.defaultLifetime, context: context, console: Console.current)
        }
    }
}
