import ArgumentParser
import ClusterModel
import Operations
import SpecFormat

struct CreatePoolCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pool",
        abstract: "Add a pool of workers to a cluster.",
        usage: "slipway create pool <name> <pool> [--count <n>] [--yes] [options]",
        discussion: """
            With --yes it stores the pool in the spec and creates its machines. Other changes in the stored spec stay pending. Set \
            more fields of the pool with slipway set.

            Examples:
              slipway create pool demo batch --count 3 --size t3.large --yes
              slipway create pool house nodes --hosts 10.0.0.21,10.0.0.22 --yes
            """)

    @Argument(help: "The cluster's name.", completion: NameCompletion.clusters) var name: String
    @Argument(help: "The new pool's name.") var pool: String
    @Option(help: ArgumentHelp("Number of workers.", valueName: "n")) var count: Int?
    @Option(help: ArgumentHelp("Instance type of the workers.", valueName: "type"), completion: NameCompletion.instanceTypes) var size:
        String?
    @Option(help: ArgumentHelp("Comma-separated zones. Default: the control plane's.", valueName: "a,b,c")) var zones: String?
    @Option(help: ArgumentHelp("Comma-separated hosts, for a cluster on your own hosts.", valueName: "host,...")) var hosts: String?
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let preview = Preview(console: Console.current, options: run)
        // JSON strings are YAML, and keep the user's text from being read as anything else.
        let given: [(String, String?)] = try [
            ("count", count?.description), ("instanceType", size.map { try Render.json($0) }),
            ("zones", zones.map { try Render.json($0.list) }),
            ("hosts", hosts.map { try Render.json($0.list) }),
        ]
        try await CommandContext.building(name, store, run: run) { context in
            let stored = try await Inspect(context).spec(name)
            let text = try SpecEdit.setting(pool: pool, fields: given.compactMap { key, value in value.map { (key, $0) } }, in: stored)
            let changed = try await SpecFile.decode(Array(text.utf8), file: "the changed spec", name: name)
                .tolerating(errorsOf: stored).get().cluster
            // An identical pool is that of an interrupted run, which this one resumes.
            if let old = stored.spec.pools.first(where: { $0.name == pool }), !changed.spec.pools.contains(old) {
                throw SlipwayError(
                    .exists, at: Address(.cluster, name), doing: "adding the pool", cause: "it has a pool '\(pool)' with other settings",
                    hint: "choose another name, or change that pool: \(slipway: "set cluster \(name) pools.\(pool).count=N")")
            }
            try preview.finish(try await AddPool(context)(pool, in: changed, basis: stored, yes: run.yes) { preview.show($0) })
        }
    }
}
