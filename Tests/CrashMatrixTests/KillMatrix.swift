import ClusterModel
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

/// Kills a scenario at the failpoints of its steps, and runs it again. `make test-long` tries every failpoint. The daily run tries an
/// evenly spread sample in the longer scenarios. `SLIPWAY_TEST_CASE=restore` selects scenarios by the start of their description.
enum KillMatrix {
    /// The scenarios of all suites.
    private static let descriptions: [String] = [
        Scenario.tried, Scenario.restored, Scenario.crowded, Scenario.upgraded, Scenario.upgradedInPlace,
        [Scenario.relisted, Scenario.throughSpare], Scenario.moved, Scenario.onCloud, Scenario.hidden, Scenario.onHetzner,
    ].joined().map(\.description)

    static func expectConvergence(_ scenario: Scenario, daily: Int? = nil) async throws {
        let selected = try CaseSelection.current?.select(from: descriptions) { $0 }
        guard selected?.contains(scenario.description) ?? true else { return }
        let startingPoint = try await Harness.startingPoint(of: scenario)
        let (wanted, names) = try await Harness.baseline(of: scenario)
        let points = scenario.times(names.count, daily: daily ?? (scenario.isSmall ? 8 : 6), roll: daily ?? 4)
        let stride = max(1, names.count / points)
        let outcomes = try await concurrently(Swift.stride(from: max(1, stride / 2), through: names.count, by: stride)) { last in
            try await kill(at: last, scenario, startingPoint: startingPoint, wanted: wanted)
        }
        let failed = outcomes.filter { !$0.problems.isEmpty }
        print("crash matrix: \(scenario): \(outcomes.count) of \(names.count) points, \(outcomes.count - failed.count) converged")
        for outcome in failed.prefix(5) {
            Issue.record("killed at \(outcome.number), \(outcome.name): \(outcome.problems.joined(separator: "\n  "))")
        }
        #expect(failed.count == 0, "\(failed.count) of \(outcomes.count) points")
        #expect(outcomes.count >= min(points, names.count) && names.count > 8)
    }

    private struct Outcome: Sendable {
        var number: Int
        var name: String
        var problems: [String]
    }

    private static func kill(at last: Int, _ scenario: Scenario, startingPoint: Harness.StartingPoint, wanted: EndState) async throws
        -> Outcome
    {
        let failpoints = Failpoints(last: last)
        return try await startingPoint.harness(failpoints: failpoints) { harness in
            var ending = "no error"
            do { try await harness.perform(scenario, failpoints) } catch { ending = "\(error)" }
            var outcome = Outcome(number: last, name: failpoints.names.last ?? "none", problems: [])
            guard failpoints.isDead else {
                outcome.problems = ["it was not killed: there were only \(failpoints.names.count) points, and it ended with \(ending)"]
                return outcome
            }
            let secrets = try await harness.store.readSecrets(scenario.wanted.name)
            let next = harness.next()
            do {
                outcome.problems = try await next.unreportedWork(in: scenario.wanted.name)
                // Repeating a restore that has finished would start another one.
                if !failpoints.names.contains("no restore: recorded") { try await next.repeating(scenario) }
                outcome.problems += try await next.problems(scenario, wanted: wanted)
                if let secrets, scenario.action != .delete, try await next.store.readSecrets(scenario.wanted.name) != secrets {
                    outcome.problems.append("the secrets were regenerated")
                }
            } catch {
                outcome.problems = ["the rerun failed: \(error)"]
            }
            return outcome
        }
    }
}

/// Runs `work` for each number, `width` at a time, and returns the results sorted by number.
func concurrently<Result: Sendable>(
    _ numbers: some Sequence<Int>, width: Int = 4, _ work: @escaping @Sendable (Int) async throws -> Result
) async throws -> [Result] {
    try await withThrowingTaskGroup(of: (Int, Result).self) { group in
        var left = numbers.makeIterator()
        var results: [(Int, Result)] = []
        for _ in 0..<width {
            if let number = left.next() { group.addTask { (number, try await work(number)) } }
        }
        while let result = try await group.next() {
            results.append(result)
            if let number = left.next() { group.addTask { (number, try await work(number)) } }
        }
        return results.sorted { $0.0 < $1.0 }.map(\.1)
    }
}
