import ClusterModel
import Operations
import Planning
import SimulatedCloud
import StateStore
import TestSupport
import TestTiers
import Testing

/// Kills `apply` of a plan with limits, and runs it again. `make test-long` tries more scenarios, at many more points.
@Suite(.tier(.matrix), .serialized) struct SavedPlanKillTests {
    /// The first plan of a roll through a spare host covers only one of the workers.
    private static let scenarios: [Scenario] =
        [Scenario.throughSpare]
        + (TestDepth.isLong ? Scenario.upgraded + Scenario.tried.filter { $0.isSmall && [.update, .roll].contains($0.action) } : [])

    @Test(arguments: scenarios) func resumedPlanFinishes(_ scenario: Scenario) async throws {
        let name = scenario.wanted.name
        let startingPoint = try await Harness.startingPoint(of: scenario)
        let all = Failpoints()
        let file = try await startingPoint.harness { harness in
            try await ApplyPlan(harness.context()).plan(name, spec: scenario.wanted, scope: .reconcile(breaksClients: false))
        }
        try await startingPoint.harness(failpoints: all) { harness in
            _ = try await ApplyPlan(harness.context(all))(file, yes: true) { _ in }
        }
        let stride = TestDepth.isLong ? max(1, all.names.count / 40) : all.names.count
        let points = Swift.stride(from: max(1, stride / 2), through: all.names.count, by: stride)
        _ = try await concurrently(points) { last in
            let failpoints = Failpoints(last: last)
            try await startingPoint.harness(failpoints: failpoints) { harness in
                _ = try? await ApplyPlan(harness.context(failpoints))(file, yes: true) { _ in }
                let point: Comment = "killed at \(last), \(failpoints.names.last ?? "none")"
                #expect(failpoints.isDead, point)
                let next = harness.next()
                await #expect(throws: Never.self, point) { _ = try await ApplyPlan(next.context())(file, yes: true) { _ in } }
                let state = try await next.store.readState(name)
                #expect(EndState.problems(next.contents, state) == [], point)
                #expect(state?.desired == file.desired && state?.rollReasons == [:], point)
            }
        }
    }
}
