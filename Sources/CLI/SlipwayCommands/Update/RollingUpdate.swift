import ArgumentParser
import ClusterModel
import Operations
import Planning

struct RollingUpdate: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rolling-update",
        abstract: "Replace machines that differ from the spec, without downtime.", subcommands: [RollingUpdateCluster.self])
}

enum OnFailure: String, ExpressibleByArgument, CaseIterable {
    case keep, remove
}

/// A machine's role, by Slipway's name or by kops'. It also parses kops' lists of roles, so that the command can explain why it rejects them.
struct RoleArgument: ExpressibleByArgument {
    let roles: [MachineRole]

    static let defaultCompletionKind = CompletionKind.list(MachineRole.allCases.map(\.rawValue))
    private static let kopsNames: [String: MachineRole] = ["node": .worker, "master": .controlPlane, "controlplane": .controlPlane]

    init?(argument: String) {
        let names: [String] = argument.lowercased().split(separator: ",").map { String($0) }
        roles = names.compactMap { MachineRole(rawValue: $0) ?? Self.kopsNames[$0] }
        guard !names.isEmpty, roles.count == names.count else { return nil }
    }
}

struct RollingUpdateCluster: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Replace machines that differ from the spec, respecting pod disruption budgets.",
        usage: "slipway rolling-update cluster [<name>] [--yes] [options]",
        discussion: """
            Shows which machines are replaced, why and in which order, which pods move, and what would block them. With --yes: a new \
            machine joins, an old one is cordoned, drained through evictions and removed, as many at a time as the pool's \
            update.maxSurge and update.maxUnavailable allow. The first new machine must be healthy first.

            The control plane comes first, one node at a time, always keeping etcd's quorum. Where update.strategy is inPlace, \
            and for the only control plane node, machines are drained, stopped, changed and started again instead.

            To select the machines to replace, use at most one of --pool, --role, --machine and --all. Add --force to --pool or --role to \
            include machines that are up to date. A rolling update also does everything that update does in every pool, such as removing \
            surplus machines.

            If a PodDisruptionBudget blocks a drain until it times out, the command uncordons the nodes and exits with 77. \
            If interrupted or killed, run the same command again to resume.

            Examples:
              slipway rolling-update cluster demo
              slipway rolling-update cluster demo --yes
              # replace this machine even if it is up to date
              slipway rolling-update cluster demo --machine demo-nodes-a-1 --yes
              # replace every worker, but not the control plane
              slipway rolling-update cluster demo --role worker --force --yes
            """)

    @Argument(help: "The cluster's name. Optional with -f.", completion: NameCompletion.clusters) var name: String?
    @Option(name: .shortAndLong, help: ArgumentHelp("A new spec, stored with --yes. Repeatable.", valueName: "file")) var file: [String] =
        []
    @OptionGroup var strictFiles: StrictFilesOption
    @Flag(help: "Let the file open the API or SSH to everyone.") var openToWorld = false
    @Option(name: .long, help: "Roll only this pool, or control-plane.", completion: NameCompletion.pools) var pool: String?
    @Option(name: .long, help: "Roll only worker, control-plane or bastion machines.") var role: RoleArgument?
    @Option(name: .long, help: "Roll this machine, even if up to date.", completion: NameCompletion.machines) var machine: String?
    @Flag(name: .long, help: "Roll every machine, even if up to date.") var all = false
    @Flag(name: .long, help: "Roll the selected machines, even if up to date.") var force = false
    @Option(name: .long, help: "If the roll fails, keep or remove new machines that never joined.")
    var onFailure: OnFailure = .keep
    @Flag(help: "Install a new release even if clients use APIs that it has removed.") var breakClients = false
    @OptionGroup var drain: DrainLimits
    @OptionGroup var check: CheckOption
    @Flag(name: .long, help: .interactive) var interactive = false
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    mutating func validate() throws {
        guard [pool != nil, role != nil, machine != nil, all].count(where: { $0 }) <= 1 else {
            throw ValidationError(
                "--pool, --role, --machine and --all can't be combined; to roll up-to-date machines of a pool or role, use --force")
        }
        if let role, role.roles.count > 1 {
            throw ValidationError("--role takes one role; run the command once for each, or leave the option out to roll every role")
        }
    }

    private var selection: RollSelection {
        if let pool { return force ? .every(of: .pool(pool)) : .pool(pool) }
        if let role = role?.roles.first { return force ? .every(of: .role(role)) : .role(role) }
        if let machine { return .machine(machine) }
        return all || force ? .all : .differing
    }

    func run() async throws {
        let console = Console.current
        let (name, spec) = try await SpecFile.target(name: self.name, file: file, console: console)
        let preview = Preview(console: console, options: run)
        var options = RollCluster.Options(selection: selection, consents: drain.consents, removesOnFailure: onFailure == .remove)
        options.breaksClients = breakClients
        try await CommandContext.building(name, store, run: run, interactive: interactive, check: check) { context in
            await StoredSpec.printChanges(of: name, by: spec, context: context, console: console)
            let result = try await RollCluster(context)(
                name, spec: spec, opensToWorld: openToWorld, options: options, yes: run.yes
            ) { preview.show($0) }
            try preview.finish(result)
        }
    }
}
