import ArgumentParser
import ClusterModel
import Operations
import Planning
import StateStore

struct DeletePoolCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pool",
        abstract: "Remove a pool of workers from a cluster.",
        usage: "slipway delete pool <name> <pool> [--yes] [options]",
        discussion:
            "Shows the plan of an update without the pool. With --yes it removes the pool from the spec, and drains and deletes its machines."
    )

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Argument(help: "The pool's name.", completion: NameCompletion.pools) var pool: String
    @OptionGroup var drain: DrainLimits
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let preview = Preview(console: Console.current, options: run)
        try await CommandContext.building(name, store, run: run) { context in
            let result = try await DeletePool(context)(name, pool: pool, yes: run.yes, drain: drain.overrides) { preview.show($0) }
            try preview.finish(result)
        }
    }
}

struct DeleteMachineCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "machine",
        abstract: "Replace one machine with a new one.",
        usage: "slipway delete machine <name> <machine> [--yes] [options]",
        discussion: """
            The pool keeps its size: a new machine joins, then this one is drained and deleted. To shrink a pool, lower its count with \
            slipway set.
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Argument(help: "The machine's name, as slipway get machines lists it.", completion: NameCompletion.machines) var machine: String
    @OptionGroup var drain: DrainLimits
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let preview = Preview(console: Console.current, options: run)
        try await CommandContext.with(store, run: run) { context in
            if let state = try await context.store.readState(name), let entry = state.machines[machine] {
                try refuseInPlace(entry, of: state.desired.spec)
            }
            let options = RollCluster.Options(selection: .machine(machine), drain: drain.overrides)
            try preview.finish(try await RollCluster(context)(name, options: options, yes: run.yes) { preview.show($0) })
        }
    }

    /// A roll would keep a machine that is updated in place, and this command must not report that as a deletion.
    private func refuseInPlace(_ entry: MachineEntry, of spec: ClusterSpec) throws {
        let isControlPlane = entry.role == .controlPlane
        let strategy = isControlPlane ? spec.controlPlane.strategy : spec.pools.first { $0.name == entry.pool }?.update.strategy
        guard strategy == .inPlace else { return }
        let field = isControlPlane ? "controlPlane" : "pools.\(entry.pool)"
        throw SlipwayError(
            .refused, at: Address(.machine, machine), doing: "replacing it", cause: "its update.strategy is inPlace",
            hint: entry.host.map { "remove \($0.address) from the spec, then update: slipway edit cluster \(name)" }
                ?? "allow its replacement first: slipway set cluster \(name) \(field).update.strategy=replace")
    }
}
