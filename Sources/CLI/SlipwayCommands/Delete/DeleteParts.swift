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
            "Drains and deletes the pool's machines, then removes the pool from the spec. Other changes in the stored spec stay pending."
    )

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Argument(help: "The pool's name.", completion: NameCompletion.pools) var pool: String
    @OptionGroup var drain: DrainLimits
    @OptionGroup var check: CheckOption
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let preview = Preview(console: Console.current, options: run)
        try await CommandContext.building(name, store, run: run, check: check) { context in
            let result = try await DeletePool(context)(name, pool: pool, yes: run.yes, consents: drain.consents) { preview.show($0) }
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
            slipway set. A machine that is updated in place, because update.strategy is inPlace or its pool has no spare host, is refused \
            with exit code 77.
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Argument(help: "The machine's name, as slipway get machines lists it.", completion: NameCompletion.machines) var machine: String
    @OptionGroup var drain: DrainLimits
    @OptionGroup var check: CheckOption
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let preview = Preview(console: Console.current, options: run)
        try await CommandContext.with(store, run: run, check: check) { context in
            let result = try await DeleteMachine(context)(name, machine: machine, yes: run.yes, consents: drain.consents) {
                preview.show($0)
            }
            try preview.finish(result)
        }
    }
}
