import ArgumentParser
import Assets
import ClusterModel
import Engine
import Foundation
import Operations
import SpecFormat

struct CreateClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Create a cluster, or resume an interrupted create.",
        usage: "slipway create cluster <name> [--cloud <cloud> ...] [options]\nslipway create cluster [<name>] -f <file> [options]",
        discussion: """
            Describe the cluster with a file (-f) or with flags. Slipway stores the spec and shows the plan. With --yes it applies the \
            plan and adds the cluster to your kubeconfig. Running it again resumes where it stopped, or prints "no changes".

            Examples:
              slipway create cluster demo --yes
              slipway create cluster demo --node-count 3 --assets /srv/kubernetes
              slipway create cluster -f demo.yaml --yes
              slipway create cluster demo --cloud aws --access 203.0.113.7/32 \\
                --zones us-east-1a,us-east-1b,us-east-1c
              slipway create cluster demo --cloud aws --access 203.0.113.7/32 \\
                --zones us-east-1a --topology private --bastion
              slipway create cluster demo --cloud local --dry-run -o yaml > demo.yaml
            """)

    @Argument(help: "The cluster's name. Optional with -f.") var name: String?
    @Option(
        name: .shortAndLong, help: ArgumentHelp("A spec file, or - for standard input. Repeatable.", valueName: "file"), completion: .file()
    )
    var file: [String] = []
    @OptionGroup var strictFiles: StrictFilesOption
    @Option(help: ArgumentHelp("The cloud provider: \(CloudProvider.offeredText). Default: local."), completion: NameCompletion.clouds)
    var cloud: String?
    @Option(help: ArgumentHelp("Comma-separated zones for the control plane and the workers.", valueName: "a,b,c")) var zones: String?
    @Option(help: ArgumentHelp("Control plane machines; must be odd.", valueName: "n")) var controlPlaneCount: Int?
    @Option(help: ArgumentHelp("Instance type of the control plane.", valueName: "type"), completion: NameCompletion.instanceTypes)
    var controlPlaneSize: String?
    @Option(help: ArgumentHelp("Number of workers.", valueName: "n")) var nodeCount: Int?
    @Option(help: ArgumentHelp("Instance type of the workers.", valueName: "type"), completion: NameCompletion.instanceTypes)
    var nodeSize: String?
    @Option(help: .kubernetesVersion, completion: NameCompletion.releases) var kubernetesVersion: String?
    @Option(help: ArgumentHelp("Comma-separated CIDRs allowed to reach the API and SSH.", valueName: "cidr,...")) var access: String?
    @Flag(help: "Open the API and SSH to everyone, or allow a -f spec that does.") var openToWorld = false
    @Option(help: ArgumentHelp("official, or a mirror's folder or URL (or $SLIPWAY_ASSETS).", valueName: "source")) var assets: String?
    @Option(help: ArgumentHelp("Machine CIDR on the local cloud. Default: an unused range.", valueName: "cidr")) var localCIDR: String?
    @Option(help: ArgumentHelp("Subnets for machines on AWS: public or private. Default: public.", valueName: "topology"))
    var topology: String?
    @Flag(help: "Create a bastion host for SSH access to private subnets.") var bastion = false
    @Option(help: ArgumentHelp("Pod CIDR. Default: 10.244.0.0/16.", valueName: "cidr")) var podCIDR: String?
    @Option(help: ArgumentHelp("Service CIDR. Default: 10.96.0.0/16.", valueName: "cidr")) var serviceCIDR: String?
    @Flag(help: "Print the spec, with defaults, without storing it.") var dryRun = false
    @Option(help: ArgumentHelp("How long the client certificate in your kubeconfig is valid.", valueName: "duration"))
    var adminTTL: Seconds = Seconds(18 * 3600)
    @Flag(help: "Leave kubectl's current context as it is.") var keepContext = false
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        if name == nil, file.isEmpty { throw MissingClusterName() }
        let console = Console.current
        let cluster = if file.isEmpty { try await spec(console) } else { try await spec(of: file, console) }
        try OpenToWorld.check(cluster, allowed: openToWorld)
        if dryRun {
            switch run.output {
            case .json: console.printUnfiltered(try Render.json(cluster))
            case .yaml, .table: console.printUnfiltered(SpecEncoder.yaml(cluster))
            }
            return
        }
        let preview = Preview(console: console, options: run)
        try await CommandContext.with(store, run: run) { context in
            func create(_ context: OperationContext) async throws {
                try preview.finish(try await CreateCluster(context)(cluster, yes: run.yes) { preview.show($0) })
            }
            guard run.yes else { return try await create(context) }
            try await CommandContext.exportingKubeconfig(
                of: cluster.name, ttl: adminTTL.duration, keepsContext: keepContext, context: context, create)
        }
    }

    /// Builds the spec from the flags.
    private func spec(_ console: Console) async throws -> Cluster {
        if cloud == nil, let zone = zones?.list.first(where: { $0.wholeMatch(of: /[a-z]{2}(-[a-z]+)+-[0-9][a-z]/) != nil }) {
            console.say("warning: \(zone) looks like an AWS zone, but the cluster will run on this machine; for AWS, add --cloud aws")
        }
        var flags = SpecFlags(
            name: name ?? "", cloud: cloud, zones: zones?.list, controlPlaneCount: controlPlaneCount, controlPlaneSize: controlPlaneSize,
            nodeCount: nodeCount, nodeSize: nodeSize, kubernetesVersion: kubernetesVersion, access: access?.list, openToWorld: openToWorld,
            assets: try (assets ?? CommandEnvironment.current.variable("SLIPWAY_ASSETS")).map(AssetSources.canonical), podCIDR: podCIDR,
            serviceCIDR: serviceCIDR,
            localCIDR: localCIDR, topology: topology, bastion: bastion)
        if let choice = kubernetesVersion.flatMap(ReleaseChoice.init(_:)), case .newestPatch = choice {
            flags.kubernetesVersion = nil
            let cluster = try flags.read().get().cluster
            let version = try await CommandContext.with(store) { try await choice.version(toCreate: cluster, context: $0) }
            flags.kubernetesVersion = "\(version)"
        }
        return try SpecFile.check(flags.read(), console: console)
    }

    /// Reads the spec from files. Throws if flags also describe the cluster.
    private func spec(of files: [String], _ console: Console) async throws -> Cluster {
        let given: [String?] = [
            cloud, zones, controlPlaneSize, nodeSize, kubernetesVersion, access, localCIDR, topology, podCIDR, serviceCIDR,
            controlPlaneCount?.description,
            nodeCount?.description, bastion ? "--bastion" : nil,
        ]
        guard given.allSatisfy({ $0 == nil }) else {
            throw SlipwayError(
                .usage, doing: "reading the command line", cause: "-f can't be combined with flags that describe the cluster",
                hint: "use one or the other; \(slipway: "create cluster \(name ?? "NAME") FLAGS --dry-run -o yaml") turns flags into a file"
            )
        }
        var cluster = try await SpecFile.read(files, name: name, console: console)
        if let assets { cluster.spec.assets.source = try AssetSources.canonical(assets) }
        return cluster
    }
}

extension String {
    /// The items of a comma-separated list.
    var list: [String] { split(separator: ",", omittingEmptySubsequences: false).map { $0.trimmingCharacters(in: .whitespaces) } }
}
