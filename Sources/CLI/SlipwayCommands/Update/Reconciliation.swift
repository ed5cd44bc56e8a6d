import ArgumentParser
import ClusterModel
import Operations
import Planning
import StateStore

/// The work of `reconcile` and `apply -f`.
struct Reconciliation {
    /// Whether the spec's cluster is created if the store doesn't have it.
    var creates: Bool
    var opensToWorld: Bool
    var roll: RollOptions
    var consents: Consents
    var check: CheckOption
    var run: RunOptions
    var store: StoreOptions

    func callAsFunction(name: String?, files: [String]) async throws {
        let console = Console.current
        let (name, spec) = try await SpecFile.target(name: name, file: files, console: console)
        let preview = Preview(console: console, options: run)
        var options = RollCluster.Options(consents: consents, removesOnFailure: roll.onFailure == .remove)
        options.breaksClients = roll.breakClients
        try await CommandContext.building(name, store, run: run, mayCreate: creates, interactive: roll.interactive, check: check) {
            context in
            if creates, let spec,
                let result = try await CreateCluster(context).ifNeeded(
                    spec, opensToWorld: opensToWorld, yes: run.yes, preview: preview.show)
            {
                return try preview.finish(result)
            }
            let changesSpec = await StoredSpec.printChanges(of: name, by: spec, context: context, console: console)
            let results = try await ReconcileCluster(context)(
                name, spec: spec, opensToWorld: opensToWorld, options: options, yes: run.yes, preview: preview.show)
            try preview.finish(stages: results)
            guard results.isEmpty else { return }
            // A program that reads the output expects a document.
            if run.output != .table, let state = try await context.store.readState(name) {
                preview.show(Plan(intent: .update, cluster: state.identity, steps: []))
            }
            guard changesSpec else { return console.say("no changes: cluster \(name) matches its spec") }
            console.say("the machines match the file; " + (run.yes ? "stored its spec" : "--yes only stores its spec"))
            if run.detailedExitCode { throw SilentExit.no }
        }
    }

    struct RollOptions: ParsableArguments {
        @Option(name: .long, help: "If the roll fails, keep or remove new machines that never joined.") var onFailure: OnFailure = .keep
        @Flag(help: "Install a new release even if clients use APIs that it has removed.") var breakClients = false
        @Flag(name: .long, help: .interactive) var interactive = false

        var areDefaults: Bool { onFailure == .keep && !breakClients && !interactive }
    }
}
