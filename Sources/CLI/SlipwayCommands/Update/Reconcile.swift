import ArgumentParser

struct Reconcile: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reconcile",
        abstract: "Repair, update and roll a cluster in one go.", subcommands: [ReconcileClusterCommand.self])
}

struct ReconcileClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Replace lost machines, update the cluster and roll what differs.",
        usage: "slipway reconcile cluster [<name>] [-f <file>] [--yes] [options]",
        discussion: """
            Shows one plan with the repairs, the update and the rolling update, and applies it with --yes. To save the change for a \
            review, use slipway plan cluster --reconcile --out FILE.
            """)

    @Argument(help: "The cluster's name. Optional with -f.", completion: NameCompletion.clusters) var name: String?
    @Option(name: .shortAndLong, help: ArgumentHelp("A new spec, stored with --yes. Repeatable.", valueName: "file"), completion: .file())
    var file: [String] = []
    @OptionGroup var strictFiles: StrictFilesOption
    @Flag(help: "Create the cluster of -f if the store doesn't have it.") var create = false
    @Flag(help: "Let the file open the API or SSH to everyone.") var openToWorld = false
    @OptionGroup var roll: Reconciliation.RollOptions
    @OptionGroup var drain: DrainLimits
    @OptionGroup var check: CheckOption
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func validate() throws {
        if create, file.isEmpty { throw ValidationError("--create needs a spec: specify it with -f") }
    }

    func run() async throws {
        let reconcile = Reconciliation(
            creates: create, opensToWorld: openToWorld, roll: roll, consents: drain.consents, check: check, run: run, store: store)
        try await reconcile(name: name, files: file)
    }
}
