import ArgumentParser
import ClusterModel
import Operations

struct Delete: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Delete a cluster.", subcommands: [DeleteClusterCommand.self])
}

struct DeleteClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Delete a cluster and everything that it owns.",
        usage: "slipway delete cluster [<name>] [--yes] [options]",
        discussion: """
            Machines with their disks, network, state, secrets and the entry in your kubeconfig. What is owned is known by tags and by \
            state; a cluster whose state was lost is found by its tags alone, and has to be named by its uid. A second delete finds nothing. \
            Volumes with data of pods and backups stay unless you say otherwise.
            """)

    @Argument(help: "The cluster's name. With -f: the file's.", completion: LiveNames.clusters) var name: String?
    @Option(help: ArgumentHelp("Where to look for a cluster whose state was lost: \(CloudProvider.offeredText). Default: local."))
    var cloud: String?
    @Option(
        name: .shortAndLong, help: ArgumentHelp("The cluster's spec. If the state was lost, it lists the hosts.", valueName: "file"),
        completion: .file())
    var file: String?
    @Option(help: ArgumentHelp("Delete only the cluster with this uid, as shown in an error message.", valueName: "uid")) var uid: String?
    @Flag(help: "Forget machines that the cloud does not show or hosts that do not answer, though they may still run.")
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
                .usage, doing: "reading --cloud", cause: "there is no cloud '\(cloud)'",
                hint: "one of: \(CloudProvider.offered.map(\.rawValue).joined(separator: ", "))")
        }
        let (name, spec) = try await SpecFile.target(name: self.name, file: file, console: console)
        let preview = Preview(console: console, options: run)
        try await CommandContext.with(store, run: run) { context in
            let result = try await DeleteCluster(context)(
                name, lostAt: spec?.spec.place ?? CloudPlace(provider), isPlaceGiven: spec != nil || self.cloud != nil, uid: uid,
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
