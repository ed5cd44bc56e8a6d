import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Engine

/// Tests the estimate of a roll's remaining time.
@Suite struct RollPaceTests {
    private let start = Date(timeIntervalSince1970: 1_000)

    private func step(_ machine: String, _ action: Action) -> Step { Step(Address(.machine, machine), action, reason: Reason("test")) }

    private func plan(_ intent: Plan.Intent) -> Plan {
        let steps = ["a", "b", "c", "d"].flatMap { [step($0, .cloud(.stopMachine)), step($0, .cloud(.deleteMachine))] }
        return Plan(intent: intent, cluster: ClusterIdentity(name: "demo", uid: "0011aabb"), steps: steps)
    }

    /// Returns the pace after machines have finished at the given seconds.
    private func pace(after ends: [Double], _ intent: Plan.Intent = .roll) -> RollPace {
        var pace = RollPace(plan(intent))
        pace.finished(step("a", .cloud(.stopMachine)), at: start)
        for (machine, end) in zip(["a", "b", "c", "d"], ends) {
            pace.finished(step(machine, .cloud(.deleteMachine)), at: start.addingTimeInterval(end))
        }
        return pace
    }

    @Test func estimateIsBasedOnFinishedMachines() throws {
        let steady = pace(after: [30, 60])
        let after = try #require(steady.remaining(at: start.addingTimeInterval(60)))
        #expect(abs(after - 60) < 1, "two more machines at thirty seconds each")
        let later = try #require(steady.remaining(at: start.addingTimeInterval(70)))
        #expect(abs(later - 50) < 1)
        let late = try #require(steady.remaining(at: start.addingTimeInterval(300)))
        #expect(abs(late - 30) < 1, "a slow machine doesn't shorten the estimate for the others")
        #expect(pace(after: [30, 60, 90, 120]).remaining(at: start.addingTimeInterval(120)) == 0)
    }

    /// A drain that waits a minute makes a turn take 82 seconds instead of 17. Machines that finish together are a single measurement.
    @Test(arguments: [[], [82], [82, 99], [82, 99, 116], [17, 99], [30, 30.5]] as [[Double]])
    func noEstimateWithoutASteadyPace(ends: [Double]) {
        let now = start.addingTimeInterval(ends.last ?? 5)
        #expect(pace(after: ends).remaining(at: now) == nil)
    }

    @Test func onlyRollsHaveAnEstimate() {
        #expect(pace(after: [30, 60], .delete).remaining(at: start.addingTimeInterval(60)) == nil)
    }
}
