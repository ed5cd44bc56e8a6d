import ClusterModel
import Engine
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

@Suite struct RunSummaryTests {
    private func lock(_ harness: Harness) async throws -> any StateSession {
        let owner = LockInfo.current(operation: "test", version: "0", context: harness.clock.context)
        return try await harness.store.lock("demo", as: owner, timeout: .zero, waiting: { _ in })
    }

    @Test func reportsHowEachRunEnded() async throws {
        try await Harness.with { harness in
            harness.simulator.fail { what, _ in
                what == "createMachine \(Harness.worker)" ? SlipwayError(.failed, doing: "creating it", cause: "no space left") : nil
            }
            await #expect(throws: RunFailure.self) { try await harness.create() }
            harness.simulator.fail(nil)
            try await harness.clock.context.sleep(.seconds(60))
            try await harness.update()
            try await harness.clock.context.sleep(.seconds(60))
            harness.events.watch { if $0.kind == .stepStarted { harness.interrupt.request() } }
            try await expectError(.tryAgain) { try await harness.delete() }

            let runs = try await harness.context.recentRuns("demo", limit: 10)
            #expect(runs.map(\.command) == ["create", "update", "delete"])
            #expect(runs.map(\.outcome) == [.failed, .succeeded, .interrupted])
            #expect(runs.map { $0.stepsDone == $0.stepsTotal } == [false, true, false])
            #expect(runs.allSatisfy { $0.user == ProcessInfo.processInfo.userName && $0.stepsTotal > 0 })
            #expect(try await harness.context.recentRuns("demo", limit: 2) == Array(runs.suffix(2)))
        }
    }

    @Test func unfinishedRunIsRunningOnlyUnderItsOwnLock() async throws {
        try await Harness.with { harness in
            let session = try await lock(harness)
            let start = harness.clock.now
            let log = try await session.runLog(RunID.text("reconcile-rolling-update", at: start))
            log.append(RunEvent(time: start, elapsed: 0, kind: .runStarted, done: 0, total: 9))
            log.append(RunEvent(time: start + 7, elapsed: 7, kind: .stepDone, done: 2, total: 9))
            await log.close()
            try await harness.clock.context.sleep(.seconds(60))
            var run = try #require(try await harness.context.recentRuns("demo", limit: 1).first)
            #expect(run.outcome == .running && run.duration == 60 && run.command == "reconcile" && run.start == start)

            await session.abandon()
            let next = try await lock(harness)
            run = try #require(try await harness.context.recentRuns("demo", limit: 1).first)
            #expect(run.outcome == .killed && run.duration == 7 && run.stepsDone == 2 && run.stepsTotal == 9)
            await next.release()
        }
    }

    @Test func readsOldAndEmptyLogs() async throws {
        try await Harness.with { harness in
            let session = try await lock(harness)
            let logs = [
                "20260101T000000000-rolling-update": """
                {"done":0,"elapsed":0,"kind":"run-started","message":"1 steps","time":"2026-01-01T00:00:00.000Z","total":1}
                {"done":1,"elapsed":3,"kind":"run-finished","message":"1 steps done","time":"2026-01-01T00:00:03.000Z","total":1}

                """,
                "20260102T000000000-recover": #"{"elapsed":0,"kind":"message","message":"rebuilt","time":"2026-01-02T00:00:00.000Z"}"#,
                "20260103T000000000-stop": "", RunID.text("start", at: harness.clock.now + 1): "",
            ]
            try FileManager.default.createDirectory(atPath: "\(harness.store.root)/demo/runs", withIntermediateDirectories: true)
            for (id, text) in logs {
                try text.write(toFile: "\(harness.store.root)/demo/runs/\(id).jsonl", atomically: false, encoding: .utf8)
            }
            let runs = try await harness.context.recentRuns("demo", limit: 10)
            #expect(runs.map(\.command) == ["rolling-update", "recover", "stop", "start"])
            #expect(runs.map(\.outcome) == [.succeeded, .succeeded, .killed, .running])
            #expect(runs.allSatisfy { $0.user == nil && $0.start != nil })
            await session.release()
        }
    }
}
