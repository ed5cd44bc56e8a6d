import ArgumentParser
import ClusterModel
import Foundation
import Operations

struct Apply: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "apply",
        abstract: "Create or change a cluster from a spec, or apply a saved plan.",
        usage: "slipway apply -f <file> [--yes] [options]\nslipway apply <plan> [--yes] [options]",
        discussion: """
            With -f, Slipway creates the spec's cluster, or brings it to the spec: it repairs and updates the cluster, and replaces or \
            upgrades the machines that differ. Without --yes it shows the plan, and stores a new cluster's spec as planned. \
            Run the same command again to resume.

              slipway apply -f cluster.yaml
              slipway apply -f cluster.yaml --yes

            A saved plan comes from slipway plan cluster NAME --out FILE. Slipway inspects the cluster again. If the plan would be the \
            same now, --yes applies it. If anything differs, Slipway shows the difference and changes nothing (exit code 77).

            A plan that was created with --reconcile also rolls and upgrades machines. It is planned again when it is applied, and \
            Slipway refuses to create, drain or delete more than the plan's limits allow.
            """)

    @Argument(help: "A saved plan.", completion: .file()) var plan: String?
    @Option(
        name: .shortAndLong, help: ArgumentHelp("A spec file, or - for standard input. Repeatable.", valueName: "file"), completion: .file()
    )
    var file: [String] = []
    @OptionGroup var strictFiles: StrictFilesOption
    @Flag(help: "Let the spec open the API or SSH to everyone.") var openToWorld = false
    @OptionGroup var roll: Reconciliation.RollOptions
    @OptionGroup var resets: AddonResets
    @OptionGroup var drain: DrainLimits
    @OptionGroup var check: CheckOption
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func validate() throws {
        guard file.isEmpty != (plan == nil) else {
            throw ValidationError("Specify either a spec with -f, or a saved plan. Both include the cluster's name.")
        }
        guard plan == nil || (roll.areDefaults && drain.words.isEmpty && resets.names.isEmpty) else {
            throw ValidationError("Options for rolls, drains and add-ons need -f. A saved plan has those that it was created with.")
        }
    }

    func run() async throws {
        if let plan { return try await apply(savedIn: plan) }
        let reconcile = Reconciliation(
            creates: true, opensToWorld: openToWorld, roll: roll, consents: resets.adding(to: drain.consents), check: check, run: run,
            store: store)
        try await reconcile(name: nil, files: file)
    }

    private func apply(savedIn file: String) async throws {
        let data: [UInt8]
        do {
            data = try UserFile.read(file)
        } catch {
            throw SlipwayError(
                .notFound, doing: "reading the plan \(file)", cause: error.readMessage,
                hint: "for a spec, add -f: \(slipway: "apply -f FILE"); to save a plan: \(slipway: "plan cluster NAME --out FILE")")
        }
        let planned = try PlanFile.decode(Data(data), from: file)
        let changes = try SpecChange.all(from: planned.stored, to: planned.desired)
        CommandEnvironment.current.pendingChanges.all = changes
        let preview = Preview(console: Console.current, options: run).withLimits
        try await CommandContext.building(planned.plan.cluster.name, store, run: run, check: check) { context in
            StoredSpec.print(changes, under: "the plan's changes to the spec:", Console.current)
            let result = try await ApplyPlan(context)(planned, opensToWorld: openToWorld, yes: run.yes) { preview.show($0) }
            try preview.finish(result)
        }
    }
}
