import ArgumentParser
import ClusterModel
import Operations
import Planning

struct RollingUpdate: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Replace machines that differ from the spec, without downtime.", subcommands: [RollingUpdateCluster.self])
}

enum OnFailure: String, ExpressibleByArgument, CaseIterable {
    case keep, remove
}

struct RollingUpdateCluster: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Replace the machines that differ from the spec, pod by pod within their budgets.",
        usage: "slipway rolling-update cluster [<name>] [--yes] [options]",
        discussion: """
            Shows which machines are replaced, why and in which order, which pods move, and what would hold them up. With --yes: a new \
            machine joins, an old one is cordoned, drained through evictions and removed, as many at a time as the pool's \
            update.maxSurge and update.maxUnavailable allow; the first new one alone until it is healthy.

            The control plane comes first, one node after the other and never below etcd's quorum. Where update.strategy is inPlace, \
            and for the only control plane node, machines are drained, stopped, changed and started again instead.

            A drain that a PodDisruptionBudget blocks beyond its time ends the roll with 77: what was cordoned takes pods again. \
            If interrupted or killed, run the same command again to resume.

            Examples:
              slipway rolling-update cluster demo
              slipway rolling-update cluster demo --yes
              # replace this machine, whether it differs or not
              slipway rolling-update cluster demo --machine demo-nodes-a-1 --yes
            """)

    @Argument(help: "The cluster's name. With -f: the file's.", completion: LiveNames.clusters) var name: String?
    @Option(name: .shortAndLong, help: ArgumentHelp("Another spec; stored with --yes.", valueName: "file")) var file: String?
    @Flag(help: "Let the file open the API or SSH to everyone.") var openToWorld = false
    @Option(name: .long, help: "Only machines of this pool, or control-plane.", completion: LiveNames.pools) var pool: String?
    @Option(name: .long, help: "This machine, whether it differs or not.", completion: LiveNames.machines) var machine: String?
    @Flag(name: .long, help: "Every machine, whether it differs or not.") var all = false
    @Option(name: .long, help: "What becomes of a new machine that never served when the roll fails: keep or remove.")
    var onFailure: OnFailure = .keep
    @Flag(help: "Install a new release even if clients use APIs that it has removed.") var breakClients = false
    @OptionGroup var drain: DrainLimits
    @Flag(name: .long, help: .interactive) var interactive = false
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    mutating func validate() throws {
        guard [pool != nil, machine != nil, all].count(where: { $0 }) <= 1 else {
            throw ValidationError("--pool, --machine and --all exclude each other")
        }
    }

    private var selection: RollSelection {
        if let pool { return .pool(pool) }
        if let machine { return .machine(machine) }
        return all ? .all : .differing
    }

    func run() async throws {
        let console = Console.current
        let (name, spec) = try await SpecFile.target(name: self.name, file: file, console: console)
        let preview = Preview(console: console, options: run)
        var options = RollCluster.Options(selection: selection, drain: drain.overrides, removesOnFailure: onFailure == .remove)
        options.breaksClients = breakClients
        try await CommandContext.building(name, store, run: run, interactive: interactive) { context in
            let result = try await RollCluster(context)(
                name, spec: spec, opensToWorld: openToWorld, options: options, yes: run.yes
            ) { preview.show($0) }
            try preview.finish(result)
        }
    }
}
