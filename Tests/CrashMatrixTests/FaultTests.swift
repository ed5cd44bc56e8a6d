import ClusterModel
import SimulatedCloud
import TestSupport
import TestTiers
import Testing

/// Runs the scenarios on a cloud whose calls fail at random or return stale data.
@Suite(.tier(.matrix), .serialized) struct FaultTests {
    /// The maximum number of times that a user would run the command.
    private static let maxRuns = 40

    /// One call in five fails, in one of four ways. Rolls make many more calls, so only one in ten fails there.
    @Test(arguments: Scenario.tried)
    func randomFaultsOnlyDelayConvergence(_ scenario: Scenario) async throws {
        let startingPoint = try await Harness.startingPoint(of: scenario)
        let wanted = try await Harness.baseline(of: scenario).wanted
        let share = scenario.action == .roll ? 0.1 : 0.2
        let runs = try await concurrently(1...scenario.times(6, daily: 1, roll: 1)) { seed in
            let conditions = Conditions(seed: UInt64(seed), faults: .evenly(share))
            return try await runsUntilDone(scenario, startingPoint, conditions, wanted: wanted, "seed \(seed)")
        }
        print("crash matrix: \(scenario): \(share) of all calls fail, \(runs.count) seeds, done after \(runs.max() ?? 0) runs at most")
    }

    /// The cloud's responses are up to a few seconds out of date.
    @Test(arguments: Scenario.tried)
    func eventuallyConsistentCloudConverges(_ scenario: Scenario) async throws {
        let startingPoint = try await Harness.startingPoint(of: scenario)
        let wanted = try await Harness.baseline(of: scenario).wanted
        for lag in TestDepth.isLong ? [0.5, 4] : [4.0] {
            let conditions = Conditions(latencies: [.createMachine: .constant(seconds: 2), .boot: .constant(seconds: 8)], lag: lag)
            _ = try await runsUntilDone(scenario, startingPoint, conditions, wanted: wanted, "behind by \(lag) s")
        }
    }

    /// Repeats the command until it succeeds, and returns the number of runs.
    private func runsUntilDone(
        _ scenario: Scenario, _ startingPoint: Harness.StartingPoint, _ conditions: Conditions, wanted: EndState, _ label: String
    ) async throws -> Int {
        try await startingPoint.harness(conditions: conditions) { harness in
            var last: (any Error)?
            for run in 1...Self.maxRuns {
                do {
                    try await harness.repeating(scenario)
                    let next = harness.next()
                    let problems = try await next.problems(scenario, wanted: wanted)
                    #expect(problems.isEmpty, "\(scenario), \(label): \(problems.joined(separator: "\n  "))")
                    return run
                } catch {
                    last = error
                    // A user waits a little before retrying.
                    try await harness.clock.context.sleep(.seconds(10))
                }
            }
            Issue.record("\(scenario), \(label): not done after \(Self.maxRuns) runs: \(last.map { "\($0)" } ?? "")")
            return Self.maxRuns
        }
    }
}
