import ArgumentParser
import ClusterModel
import Operations

struct Update: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "update",
        abstract: "Update a cluster to match its spec.", subcommands: [UpdateClusterCommand.self])
}

struct UpdateClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Update a cluster to match its spec, and start stopped machines.",
        usage: "slipway update cluster [<name>] [-f <file>] [--yes] [options]",
        discussion: """
            Compares the spec with the live cluster and applies the differences, but never replaces a running machine. \
            It also restarts a local cluster after the host reboots.

            Examples:
              slipway update cluster demo          # shows what would be done
              slipway update cluster demo --yes
              slipway update cluster -f demo.yaml --yes        # uses the file's spec
              slipway update cluster -f base.yaml -f prod.yaml # merges the two files
              slipway update cluster demo --recover            # the store lost its state
            """)

    @Argument(help: "The cluster's name. Optional with -f.", completion: NameCompletion.clusters) var name: String?
    @Option(name: .shortAndLong, help: ArgumentHelp("A new spec, stored with --yes. Repeatable.", valueName: "file"), completion: .file())
    var file: [String] = []
    @OptionGroup var strictFiles: StrictFilesOption
    @Flag(help: "Create the cluster of -f if the store doesn't have it.") var create = false
    @Flag(help: "Let the file open the API or SSH to everyone.") var openToWorld = false
    @Option(help: ArgumentHelp("With --recover: the cluster to take over from a lost store at another location.", valueName: "uid"))
    var uid: String?
    @OptionGroup var resets: AddonResets
    @OptionGroup var drain: DrainLimits
    @OptionGroup var check: CheckOption
    @Flag(name: .long, help: .interactive) var interactive = false
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func validate() throws {
        if create, file.isEmpty { throw ValidationError("--create needs a spec: specify it with -f") }
        if uid != nil, !store.recover { throw ValidationError("--uid needs --recover") }
    }

    func run() async throws {
        let console = Console.current
        let (name, spec) = try await SpecFile.target(name: self.name, file: file, console: console)
        let preview = Preview(console: console, options: run)
        try await CommandContext.building(name, store, run: run, mayCreate: create, interactive: interactive, check: check) { context in
            var context = context
            context.recovery?.uid = uid
            if create, let spec,
                let result = try await CreateCluster(context).ifNeeded(spec, opensToWorld: openToWorld, yes: run.yes, preview: preview.show)
            {
                return try preview.finish(result)
            }
            await StoredSpec.printChanges(of: name, by: spec, context: context, console: console)
            let result = try await UpdateCluster(context)(
                name, spec: spec, opensToWorld: openToWorld, yes: run.yes, consents: resets.adding(to: drain.consents)
            ) { preview.show($0) }
            try preview.finish(result)
        }
    }
}
