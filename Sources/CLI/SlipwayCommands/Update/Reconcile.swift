import ArgumentParser
import ClusterModel
import Operations
import Planning

struct Reconcile: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reconcile",
        abstract: "Repair, update and roll a cluster in one go.", subcommands: [ReconcileClusterCommand.self])
}

struct ReconcileClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Replace lost machines, then update, then roll what still differs.",
        usage: "slipway reconcile cluster [<name>] [-f <file>] [--yes] [options]",
        discussion: """
            Runs three plans and inspects the cluster before each: repair, update, rolling update. Without --yes it shows one plan \
            with every machine that the command would drain, stop or delete. To save the change for a review, use \
            slipway plan cluster --reconcile --out FILE.
            """)

    @Argument(help: "The cluster's name. Optional with -f.", completion: NameCompletion.clusters) var name: String?
    @Option(name: .shortAndLong, help: ArgumentHelp("A new spec, stored with --yes. Repeatable.", valueName: "file"), completion: .file())
    var file: [String] = []
    @Flag(help: "Let the file open the API or SSH to everyone.") var openToWorld = false
    @Option(name: .long, help: "If the roll fails, keep or remove new machines that never joined.")
    var onFailure: OnFailure = .keep
    @Flag(help: "Install a new release even if clients use APIs that it has removed.") var breakClients = false
    @OptionGroup var drain: DrainLimits
    @Flag(name: .long, help: .interactive) var interactive = false
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let console = Console.current
        let (name, spec) = try await SpecFile.target(name: self.name, file: file, console: console)
        let preview = Preview(console: console, options: run)
        var options = RollCluster.Options(drain: drain.overrides, removesOnFailure: onFailure == .remove)
        options.breaksClients = breakClients
        try await CommandContext.building(name, store, run: run, interactive: interactive) { context in
            await StoredSpec.printChanges(of: name, by: spec, context: context, console: console)
            let results = try await ReconcileCluster(context)(
                name, spec: spec, opensToWorld: openToWorld, options: options, yes: run.yes
            ) { preview.show($0) }
            try preview.finish(phases: results)
            if results.isEmpty { console.say("no changes: cluster \(name) matches its spec") }
        }
    }
}
