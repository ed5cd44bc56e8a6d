import ClusterModel
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import Engine

/// A journal that keeps the engine's entries in memory.
private actor RecordingJournal: RunJournal {
    private(set) var lines: [String] = []

    func state() async -> ClusterState { Fixtures.state }
    func record(_ change: StateChange) async throws { lines.append("record") }
    func stepStarted(_ id: String) async throws { lines.append("started \(id)") }
    func stepDone(_ id: String) async throws { lines.append("done \(id)") }
}

private struct ScriptedDriver: Driver {
    var act: @Sendable (Step, StepContext) async throws -> StepOutcome

    func perform(_ step: Step, in context: StepContext) async throws -> StepOutcome { try await act(step, context) }
}

@Suite struct EngineTests {
    private final class Events: Sendable {
        private let list = Mutex<[RunEvent]>([])
        func add(_ event: RunEvent) { list.withLock { $0.append(event) } }
        var kinds: [RunEvent.Kind] { list.withLock { $0.map(\.kind) } }
    }

    private func engine(
        journal: RecordingJournal, clock: TestClock = TestClock(), interrupt: Interrupt = Interrupt(), events: Events = Events(),
        _ act: @escaping @Sendable (Step, StepContext) async throws -> StepOutcome
    ) -> Engine {
        Engine(
            drivers: [.machine: ScriptedDriver(act: act)], journal: journal, run: clock.context, interrupt: interrupt,
            emit: { events.add($0) })
    }

    private func transient(_ cause: String) -> SlipwayError {
        SlipwayError(.unreachable, doing: "testing", cause: cause, retry: .transient)
    }

    @Test func stepIsJournaledBeforeAndAfterItRuns() async throws {
        let journal = RecordingJournal()
        let report = try await engine(journal: journal) { _, context in
            try await context.record(.deleting)
            return .changed
        }.run(Plans.plan([Plans.step("a")]))
        let id = Plans.id("a")
        #expect(await journal.lines == ["started \(id)", "record", "done \(id)"])
        #expect(report.outcomes == [id: .changed])
    }

    @Test func warningOfAStepIsAMessage() async throws {
        let events = Events()
        _ = try await engine(journal: RecordingJournal(), events: events) { _, context in
            context.warn("careful")
            return .changed
        }.run(Plans.plan([Plans.step("a")]))
        #expect(events.kinds.contains(.message) && !events.kinds.contains(.stepProgress))
    }

    /// Steps are confirmed one at a time until the first is declined. Running steps finish, and the rest is left for the next run.
    @Test func declinedStepStopsTheRun() async throws {
        let journal = RecordingJournal()
        let asked = Mutex<[String]>([])
        let engine = Engine(
            drivers: [.machine: ScriptedDriver { _, _ in .changed }], journal: journal, run: TestClock().context,
            approve: { step in
                asked.withLock { $0.append(step.address.name) }
                return step.address.name == "a"
            }, emit: { _ in })
        let error = await #expect(throws: SlipwayError.self) {
            try await engine.run(Plans.plan([Plans.step("a"), Plans.step("b", after: ["a"]), Plans.step("c", after: ["a"])]))
        }
        #expect(error?.code == .tryAgain && error?.cause.contains("2 steps left") == true)
        #expect(await journal.lines == ["started \(Plans.id("a"))", "done \(Plans.id("a"))"])
        #expect(asked.withLock { $0.count } == 2)
    }

    @Test func onlyTransientErrorsAreRetried() async throws {
        let attempts = Mutex<[String: Int]>([:])
        let events = Events()
        let clock = TestClock()
        let start = clock.now
        let failure = await #expect(throws: RunFailure.self) {
            try await engine(journal: RecordingJournal(), clock: clock, events: events) { [transient] step, _ in
                let attempt = attempts.withLock { counts in
                    counts[step.address.name, default: 0] += 1
                    return counts[step.address.name, default: 0]
                }
                if step.address.name == "flaky" {
                    if attempt < 3 { throw transient("not yet") }
                    return .changed
                }
                throw SlipwayError(.refused, doing: "testing", cause: "never")
            }.run(Plans.plan([Plans.step("flaky"), Plans.step("hopeless"), Plans.step("after", after: ["hopeless"])]))
        }
        #expect(attempts.withLock { $0 } == ["flaky": 3, "hopeless": 1])
        #expect(failure?.report.errors.map(\.cause) == ["never"])
        #expect(failure?.report.errors.first?.address == Address(.host, "hopeless"))
        #expect(failure?.report.skipped == [Plans.id("after")])
        #expect(events.kinds.filter { $0 == .stepRetry }.count == 2)
        #expect(clock.now.timeIntervalSince(start) == 3, "pauses of one and two seconds")
    }

    @Test func retriesStopAtTheAttemptLimit() async throws {
        let attempts = Mutex(0)
        await #expect(throws: RunFailure.self) {
            try await engine(journal: RecordingJournal()) { [transient] _, _ in
                attempts.withLock { $0 += 1 }
                throw transient("never there")
            }.run(Plans.plan([Plans.step("a")]))
        }
        #expect(attempts.withLock { $0 } == RetryPolicy.standard.attempts)
    }

    @Test func interruptFinishesRunningStepsAndStartsNoNewOnes() async throws {
        let interrupt = Interrupt()
        let journal = RecordingJournal()
        let error = await #expect(throws: SlipwayError.self) {
            try await engine(journal: journal, interrupt: interrupt) { _, _ in
                interrupt.request()
                return .changed
            }.run(Plans.plan([Plans.step("a"), Plans.step("b", after: ["a"])]))
        }
        #expect(error?.code == .tryAgain)
        #expect(await journal.lines == ["started \(Plans.id("a"))", "done \(Plans.id("a"))"])
    }

    /// A step that is interrupted while polling or awaiting a retry might still have succeeded.
    @Test(.timeLimit(.minutes(20)), arguments: [true, false])
    func interruptedWaitIsSkippedRatherThanFailed(_ polls: Bool) async throws {
        let interrupt = Interrupt()
        let journal = RecordingJournal()
        let events = Events()
        let error = await #expect(throws: SlipwayError.self) {
            try await engine(journal: journal, interrupt: interrupt, events: events) { [transient] _, context in
                guard polls else {
                    interrupt.request()
                    throw transient("to be tried again")
                }
                _ = try await context.run.poll(every: .seconds(1), for: .seconds(180)) { () async throws -> Bool? in
                    interrupt.request()
                    // Simulate a call that never returns.
                    while true { try await Task.sleep(for: .seconds(3600)) }
                }
                return .changed
            }.run(Plans.plan([Plans.step("a"), Plans.step("b", after: ["a"])]))
        }
        #expect(error?.code == .tryAgain && error?.cause.contains("2 steps left") == true)
        #expect(await journal.lines == ["started \(Plans.id("a"))"])
        #expect(events.kinds.contains(.stepSkipped) && !events.kinds.contains(.stepFailed))
    }

    /// An attempt that changes something runs to completion, and no further attempt follows.
    @Test func interruptLetsMutatingPollAttemptFinish() async throws {
        let interrupt = Interrupt()
        let journal = RecordingJournal()
        let tries = Mutex(0)
        await #expect(throws: SlipwayError.self) {
            try await engine(journal: journal, interrupt: interrupt) { step, context in
                _ = try await context.run.poll(every: .seconds(1), for: .seconds(180), acts: true) { () async throws -> Bool? in
                    interrupt.request()
                    try Task.checkCancellation()
                    tries.withLock { $0 += 1 }
                    return step.address.name == "a" ? true : nil
                }
                return .changed
            }.run(Plans.plan([Plans.step("a"), Plans.step("b")]))
        }
        #expect(tries.withLock { $0 } == 2)
        #expect(await journal.lines.contains("done \(Plans.id("a"))"))
        #expect(await !journal.lines.contains("done \(Plans.id("b"))"))
    }

    @Test func runsIndependentStepsAtTheSameTime() async throws {
        let started = Mutex(0)
        try await _ = engine(journal: RecordingJournal()) { _, _ in
            started.withLock { $0 += 1 }
            // Count polls rather than seconds: on a busy host they take longer, and so may the other step.
            for _ in 0..<3000 {
                if started.withLock({ $0 }) == 2 { return .changed }
                try await Task.sleep(for: .milliseconds(10))
            }
            throw SlipwayError(.failed, doing: "waiting for the other step", cause: "it has not started")
        }.run(Plans.plan([Plans.step("a"), Plans.step("b")]))
    }
}
