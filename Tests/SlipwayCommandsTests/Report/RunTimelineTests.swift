import ClusterModel
import Operations
import Rehearsal
import Testing

@testable import SlipwayCommands

@Suite struct RunTimelineTests {
    private func criticalPath(_ timeline: RunTimeline) -> [String] { timeline.steps.filter(\.isCritical).map(\.address.name) }

    private let events = [
        RunEvent(.runStarted, at: 0), RunEvent(.stepStarted, "quick", at: 0), RunEvent(.stepStarted, "slow", at: 0),
        RunEvent(.stepDone, "quick", at: 4), RunEvent(.stepDone, "slow", at: 5), RunEvent(.stepStarted, "last", at: 5),
    ]

    @Test func findsTheCriticalPath() {
        let ending = [
            RunEvent(.stepFailed, "last", at: 7, message: "no capacity"), RunEvent(.stepSkipped, "never", at: 7),
            RunEvent(.runFinished, at: 7),
        ]
        let timeline = RunTimeline(events + ending)
        #expect(criticalPath(timeline) == ["slow", "last"])
        #expect(timeline.steps.map(\.outcome) == [.done, .done, .failed] && timeline.steps.map(\.duration) == [4, 5, 2])
        #expect(timeline.isFinished)
        #expect(timeline.mostRelevantSteps(limit: 2).map(\.address.name) == ["slow", "last"])
    }

    @Test func killedRunEndsWithItsLastEvent() {
        let timeline = RunTimeline(events + [RunEvent(.stepProgress, "last", at: 9)])
        #expect(!timeline.isFinished && timeline.steps.last?.outcome == .unfinished && timeline.steps.last?.end == 9)
        #expect(criticalPath(timeline) == ["slow", "last"])
    }

    @Test func plansInOneLogFollowEachOther() {
        let plan = [RunEvent(.runStarted, at: 0), RunEvent(.stepStarted, "a", at: 0), RunEvent(.stepDone, "a", at: 2)]
        #expect(RunTimeline(plan + plan).steps.map(\.start) == [0, 2])
    }

    /// A rehearsal knows the plan's dependencies. Steps that take no time can be attributed either way.
    @Test(arguments: 1...3) func agreesWithThePlansDependencies(seed: Int) async throws {
        try await Shell.with { shell in
            let rehearsal = try await shell.rehearse(UsageTests.spec.replacing("  kubernetesVersion: 1.20.2\n", with: ""), seed: seed)
            let expected = rehearsal.steps.filter { $0.isCritical && $0.duration > 0.01 }.map(\.id)
            let inferred = RunTimeline(rehearsal.events).steps.filter { $0.isCritical && $0.duration > 0.01 }
            #expect(expected.count > 5)
            #expect(inferred.map { Step.id($0.address, $0.action) } == expected)
        }
    }
}
