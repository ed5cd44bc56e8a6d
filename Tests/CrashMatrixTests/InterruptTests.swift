import ClusterModel
import Engine
import Foundation
import SimulatedCloud
import StateStore
import Synchronization
import TestSupport
import TestTiers
import Testing

/// Sends Ctrl-C at any point of a scenario. Running changes finish, waits stop, nothing fails, and the same command resumes the work.
@Suite(.tier(.matrix), .serialized) struct InterruptTests {
    @Test(arguments: Scenario.tried.filter(\.isSmall) + Scenario.restored.prefix(1))
    func rerunConvergesAfterInterrupt(_ scenario: Scenario) async throws {
        let startingPoint = try await Harness.startingPoint(of: scenario)
        let (wanted, names) = try await Harness.baseline(of: scenario)
        let points = scenario.times(names.count, daily: 5, roll: 3)
        let stride = max(1, names.count / points)
        let outcomes = try await concurrently(Swift.stride(from: max(1, stride / 2), through: names.count, by: stride)) { number in
            (number, try await interrupt(at: number, scenario, startingPoint: startingPoint, wanted: wanted))
        }
        for (number, problems) in outcomes where !problems.isEmpty {
            Issue.record("interrupted at \(number), \(names[number - 1]): \(problems.joined(separator: "\n  "))")
        }
    }

    private func interrupt(at number: Int, _ scenario: Scenario, startingPoint: Harness.StartingPoint, wanted: EndState) async throws
        -> [String]
    {
        let interrupt = Interrupt()
        let passed = Mutex(0)
        let failpoints = Failpoints { _ in
            let isTime = passed.withLock { passed in
                passed += 1
                return passed == number
            }
            if isTime { interrupt.request() }
        }
        return try await startingPoint.harness(conditions: .typical(seed: UInt64(number)), failpoints: failpoints) { harness in
            do {
                try await Interrupt.$current.withValue(interrupt) { try await harness.perform(scenario, failpoints, interrupt: interrupt) }
                // The interrupt came too late. Repeating the command would start a second restore.
                if case .restore = scenario.action { return try await harness.next().problems(scenario, wanted: wanted) }
            } catch let error as SlipwayError where error.code == .tryAgain {
            } catch is CancellationError {
            } catch {
                return ["it failed: \((error as? RunFailure)?.report.errors.map(\.description).joined(separator: "; ") ?? "\(error)")"]
            }
            // A user waits a little before retrying, so booting machines have come up by then.
            try await harness.clock.context.sleep(.seconds(10))
            let next = harness.next()
            do {
                try await next.repeating(scenario)
                return try await next.problems(scenario, wanted: wanted)
            } catch {
                return ["the rerun failed: \(error)"]
            }
        }
    }
}
