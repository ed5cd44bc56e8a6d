import ArgumentParser
import ClusterModel
import Operations

struct Delete: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete",
        abstract: "Delete a cluster, a pool or a machine.",
        subcommands: [DeleteClusterCommand.self, DeletePoolCommand.self, DeleteMachineCommand.self])
}

struct DeleteClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Delete a cluster and everything that it owns.",
        usage: "slipway delete cluster [<name>] [--yes] [options]",
        discussion: """
            Deletes the machines and their disks, the network, state, secrets and kubeconfig entry. Resources are found by tags and \
            state. If the state was lost, tags alone are used and you must specify the cluster's uid. A second delete finds nothing. \
            Persistent volumes and backups are kept by default.
            """)

    @Argument(help: "The cluster's name. Optional with -f.", completion: NameCompletion.clusters) var name: String?
    @Option(
        help: ArgumentHelp("The cloud to search if the state was lost: \(CloudProvider.offeredText). Default: local."),
        completion: NameCompletion.clouds)
    var cloud: String?
    @Option(
        name: .shortAndLong,
        help: ArgumentHelp("The cluster's spec. If the state was lost, it lists the hosts. Repeatable.", valueName: "file"),
        completion: .file())
    var file: [String] = []
    @OptionGroup var strictFiles: StrictFilesOption
    @Option(help: ArgumentHelp("Delete only the cluster with this uid, as shown in an error message.", valueName: "uid")) var uid: String?
    @Flag(help: "Forget machines the cloud doesn't list and unreachable hosts, even if they may still be running.")
    var forgetMachines = false
    @Flag(help: "Also delete the volumes that were created for the cluster's claims, with their data.") var deleteVolumes = false
    @Flag(help: "Also delete the cluster's backups from the state store.") var deleteBackups = false
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let console = Console.current
        let cloud = self.cloud ?? CloudProvider.byDefault.rawValue
        guard let provider = CloudProvider(rawValue: cloud) else {
            throw SlipwayError(
                .usage, doing: "reading --cloud", cause: "unknown cloud '\(cloud)'",
                hint: "one of: \(CloudProvider.offered.map(\.rawValue).joined(separator: ", "))")
        }
        let (name, spec) = try await SpecFile.target(name: self.name, file: file, console: console)
        let preview = Preview(console: console, options: run)
        try await CommandContext.with(store, run: run) { context in
            let result = try await DeleteCluster(context)(
                name, lostAt: spec?.spec.place ?? CloudLocation(provider), isPlaceGiven: spec != nil || self.cloud != nil, uid: uid,
                forgetsMachines: forgetMachines, yes: run.yes,
                deletingVolumes: deleteVolumes,
                deletingBackups: deleteBackups
            ) { preview.show($0) }
            try preview.finish(result)
            guard run.yes else { return }
            try await KubeconfigFile.forget(result.plan.cluster, console: console)
        }
    }
}
