import ClusterModel
import Planning
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

/// The advice of `validate` after a rolling update was interrupted.
@Suite struct UnfinishedRollTests {
    @Test(arguments: [
        (RollSelection.every(of: .role(.worker)), "--role worker --force"),
        (RollSelection.machine(Harness.worker), "--machine demo-nodes-a-1"),
    ])
    func firstAdviceFinishesTheRoll(selection: RollSelection, options: String) async throws {
        try await Harness.withCluster { harness in
            harness.simulator.network(try await harness.uid) { $0.pods = [] }
            harness.events.watch { if $0.kind == .stepStarted, $0.action == .installContent { harness.interrupt.request() } }
            _ = try? await RollCluster(harness.context)("demo", options: .init(selection: selection), yes: true) { _ in }

            let later = harness.other(store: "state")
            let report = try await ValidateCluster(later.context)("demo")
            let command = "slipway rolling-update cluster demo \(options) --yes"
            let first = try #require(report.rootProblems.first)
            #expect(first.remedy.hasPrefix("finish the rolling update first: \(command);"), "\(report)")
            let warnings = report.warnings.filter { $0.name == .unfinished }.map(\.remedy.text)
            #expect(warnings == ["finish it: \(command)"])

            _ = try await RollCluster(later.context)("demo", options: .init(selection: selection), yes: true) { _ in }
            #expect(try await later.state().machines[Harness.worker] == nil)
            #expect(try await later.validate() == [:])
            // A later problem has nothing to do with the roll.
            later.simulator.network(try await later.uid) { $0.routes = [:] }
            let remedy = try await ValidateCluster(later.context)("demo").conditions.first { $0.name == .routes }?.problems.first?.remedy
            #expect(remedy == "run: slipway update cluster demo --yes")
        }
    }
}
