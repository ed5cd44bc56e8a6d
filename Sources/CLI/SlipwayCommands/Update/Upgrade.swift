import ArgumentParser
import Assets
import ClusterModel
import Operations
import Planning

struct Upgrade: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "upgrade",
        abstract: "Upgrade a cluster to a later Kubernetes release.", subcommands: [UpgradeClusterCommand.self])
}

struct UpgradeClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Upgrade a cluster to a later Kubernetes release, without downtime.",
        usage: "slipway upgrade cluster <name> [--to <version>] [--yes] [options]",
        discussion: """
            Upgrades to the newest patch of the next minor release, unless --to names another; minor releases in between are installed \
            one at a time. With --yes, Slipway takes a backup and then replaces the machines as rolling-update does, control plane first. \
            Nothing is changed while clients use APIs that the release has removed. A release that Slipway hasn't tested needs --to.

            If interrupted or killed, run the same command again to resume. The only way to roll back is to restore the backup.
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Option(
        name: [.long, .customLong("kubernetes-version")],
        help: ArgumentHelp("The release, such as \(ArgumentHelp.releaseExamples).", valueName: "version"),
        completion: NameCompletion.releases)
    var to: ReleaseChoice?
    @Option(help: ArgumentHelp("Where to get the binaries. Default: the spec's source.", valueName: "source")) var assets: String?
    @Flag(help: "Continue even if clients use APIs that the release has removed.") var breakClients = false
    @OptionGroup var drain: DrainLimits
    @OptionGroup var check: CheckOption
    @Flag(name: .long, help: .interactive) var interactive = false
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let console = Console.current
        let preview = Preview(console: console, options: run)
        let assets = try assets.map { try AssetSources.canonical($0) }
        try await CommandContext.building(name, store, run: run, interactive: interactive, check: check) { context in
            let options = UpgradeCluster.Options(
                version: try await to?.version(toUpgrade: name, assets: assets, context: context), assets: assets, consents: drain.consents,
                breaksClients: breakClients)
            let results = try await UpgradeCluster(context)(name, options: options, yes: run.yes) { preview.show($0) }
            try preview.finish(stages: results)
            guard results.isEmpty else { return }
            let release = options.version.map { "Kubernetes \($0)" } ?? "the newest release available to it"
            console.say("no changes: cluster \(name) already runs \(release)")
            if let version = try await Inspect(context).spec(name).spec.kubernetesVersion, version < SupportedVersions.example,
                !SupportedVersions.canUpgrade(from: version, to: SupportedVersions.example)
            {
                console.say(
                    "there is no upgrade path from \(version) to \(SupportedVersions.example): create a new cluster and move your workloads"
                )
            }
            if run.detailedExitCode, try await PendingWork(context).exists(in: name) { try preview.reportPendingWork(in: name) }
        }
    }
}
