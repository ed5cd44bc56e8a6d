import ClusterModel
import Foundation
import Testing

@testable import StateStore

@Suite struct RunLogTests {
    @Test func eventsAreReadInOrder() async throws {
        try await Fixture.with { fixture in
            let session = try await fixture.lock()
            try await session.create(try Sample.state())
            let log = try await session.runLog("20260101T000000Z-1")
            let events = (1...200).map { Sample.event("event \($0)\nwith \"quotes\"") }
            for event in events { log.append(event) }
            #expect(await log.close() == nil)
            await session.release()
            #expect(try await fixture.store.runs("demo") == ["20260101T000000Z-1"])
            #expect(try await fixture.store.runEvents("demo", run: "20260101T000000Z-1") == events)
            let text = String(decoding: try fixture.read(fixture.folder.run("20260101T000000Z-1")), as: UTF8.self)
            #expect(text.split(separator: "\n").count == 200, "one line each")
            #expect(text.contains(#""time":"2023-11-14T22:13:20.000Z""#))
            try await expectError(.notFound) { _ = try await fixture.store.runEvents("demo", run: "other") }
            try await expectError(.usage) { _ = try await fixture.store.runEvents("demo", run: "../state") }
        }
    }

    @Test func oldestLogsArePruned() async throws {
        try await Fixture.with { fixture in
            let session = try await fixture.lock()
            try await session.create(try Sample.state())
            try FileManager.default.createDirectory(atPath: fixture.folder.runs, withIntermediateDirectories: true)
            let names = (1000..<1000 + FileStateSession.maxRunLogs + 5).map { "2026\($0)" }
            for name in names { try Data().write(to: URL(fileURLWithPath: fixture.folder.run(name))) }
            _ = await (try await session.runLog("20269998-serve")).close()
            #expect(try await fixture.store.runs("demo") == names + ["20269998-serve"], "a keeper's log doesn't evict other logs")
            try FileManager.default.removeItem(atPath: fixture.folder.run("20269998-serve"))
            _ = await (try await session.runLog("20269999")).close()
            #expect(try await fixture.store.runs("demo") == names.suffix(FileStateSession.maxRunLogs - 1) + ["20269999"])
            await session.release()
        }
    }

    @Test func storeChecksItsOwner() async throws {
        try await Fixture.with { fixture in
            let session = try await fixture.lock()
            await session.release()
            try fixture.store.checkOwner()
            #expect(throws: SlipwayError.self) { try fixture.store.checkOwner(is: 1_234_567) }
        }
    }

    @Test func incompleteLineIsSkipped() throws {
        let line = try StateCoding.line(of: Sample.event("one"))
        #expect(StateCoding.events(in: line + line.dropLast(5)) == [Sample.event("one")])
    }

    @Test func runLogSurvivesClusterRemoval() async throws {
        try await Fixture.with { fixture in
            let session = try await fixture.lock()
            try await session.create(try Sample.state())
            try await session.saveSecrets(["a": Secret("b")])
            let log = try await session.runLog("r1")
            log.append(Sample.event("before"))
            try await session.record(.deleting)
            try await session.checkpoint()
            try await session.journal(.stepStarted(id: "state/demo#forget-cluster"))
            try await session.remove()
            #expect(await session.state == nil)
            #expect(try await session.secrets() == nil)
            try await session.journal(.stepDone(id: "state/demo#forget-cluster"))
            try await session.remove()
            log.append(Sample.event("after"))
            let late = try await session.runLog("r2")
            late.append(Sample.event("late"))
            #expect(await log.close() == nil)
            #expect(await late.close() == nil)
            await session.release()

            #expect(try await fixture.store.clusters() == [])
            #expect(try await fixture.store.readState("demo") == nil)
            #expect(!fixture.exists(fixture.folder.path))
            let grave = "\(fixture.root)/.deleted/demo-0a1b2c3d"
            #expect(try FileManager.default.subpathsOfDirectory(atPath: grave).sorted() == ["runs", "runs/r1.jsonl", "runs/r2.jsonl"])
            #expect(StateCoding.events(in: try fixture.read("\(grave)/runs/r1.jsonl")) == [Sample.event("before"), Sample.event("after")])

            // The name can be reused, even with the same uid.
            let next = try await fixture.lock()
            try await next.create(try Sample.state())
            let again = try await next.runLog("r3")
            _ = await again.close()
            try await next.remove()
            await next.release()
            #expect(try FileManager.default.contentsOfDirectory(atPath: "\(fixture.root)/.deleted").count == 2)
        }
    }
}
