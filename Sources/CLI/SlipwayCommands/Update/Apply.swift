import ArgumentParser
import ClusterModel
import Foundation
import Operations

struct Apply: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "apply",
        abstract: "Apply a saved plan.",
        usage: "slipway apply <file> [--yes] [options]",
        discussion: """
            The file comes from slipway plan cluster NAME --out FILE. Slipway inspects the cluster again. If the plan would be the same \
            now, --yes applies it. If anything differs, Slipway shows the difference and changes nothing (exit code 77). Run the same \
            command again to resume an interrupted plan.

            A plan that was created with --reconcile also rolls and upgrades machines. Its phases are planned one after the other, and \
            Slipway refuses to drain or delete a machine that the plan's limits don't name.
            """)

    @Argument(help: "Plan file.", completion: .file()) var file: String
    @Flag(help: "Let the plan's spec open the API or SSH to everyone.") var openToWorld = false
    @OptionGroup var run: RunOptions
    @OptionGroup(title: StoreOptions.title) var store: StoreOptions

    func run() async throws {
        let data: [UInt8]
        do {
            data = try UserFile.read(file)
        } catch {
            throw SlipwayError(
                .notFound, doing: "reading the plan \(file)", cause: error.readMessage,
                hint: "create one with: slipway plan cluster NAME --out FILE")
        }
        let planned = try PlanFile.decode(Data(data), from: file)
        let changes = try SpecChange.all(from: planned.stored, to: planned.desired)
        CommandEnvironment.current.pendingChanges.all = changes
        let preview = Preview(console: Console.current, options: run)
        try await CommandContext.building(planned.plan.cluster.name, store, run: run) { context in
            StoredSpec.print(changes, under: "the plan's changes to the spec:", Console.current)
            let result = try await ApplyPlan(context)(planned, opensToWorld: openToWorld, yes: run.yes) { preview.show($0) }
            try preview.finish(result)
        }
    }
}
