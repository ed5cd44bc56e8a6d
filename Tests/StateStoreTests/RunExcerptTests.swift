import ClusterModel
import Foundation
import Testing

@testable import StateStore

@Suite struct RunExcerptTests {
    /// Expects the first and last events of a long log, whose last line is longer than the initial read.
    private func expectEnds(in store: any StateStore, _ session: any StateSession) async throws {
        let events = (1...100).map { Sample.event("\($0) " + String(repeating: "x", count: 10_000)) }
        let log = try await session.runLog("r1")
        for half in [events.prefix(50), events.suffix(50)] {
            for event in half { log.append(event) }
            #expect(await log.close() == nil)
        }
        let excerpt = try await store.runExcerpt("demo", run: "r1")
        #expect(excerpt == RunExcerpt(owner: RunOwner(session.owner), first: events.first, last: events.last))
        try await expectError(.notFound) { _ = try await store.runExcerpt("demo", run: "r2") }
        try await expectError(.usage) { _ = try await store.runExcerpt("demo", run: "../state") }
        await session.release()
    }

    @Test func folderReturnsFirstAndLastEvent() async throws {
        try await Fixture.with { try await expectEnds(in: $0.store, try await $0.lock()) }
    }

    @Test(arguments: S3Fixture.Kind.available) func bucketReturnsFirstAndLastEvent(_ kind: S3Fixture.Kind) async throws {
        try await S3Fixture.with(kind) { try await expectEnds(in: $0.store, try await $0.lock()) }
    }

    @Test func excerptReadsOnlyEndsAndSkipsTornLine() async throws {
        let events = (1...2000).map { Sample.event("event \($0)") }
        let bytes = try events.flatMap { try StateCoding.line(of: $0) } + Array(#"{"elapsed":1.5,"ki"#.utf8)
        var read = 0
        let log = RunExcerpt.Part(size: bytes.count) { offset, count in
            read += count
            return Array(bytes[offset..<offset + count])
        }
        #expect(try await RunExcerpt(head: log, tail: log) == RunExcerpt(owner: nil, first: events.first, last: events.last))
        #expect(read <= 8192)
    }

    @Test func folderReportsLockHolder() async throws {
        try await Fixture.with { fixture in
            #expect(try await fixture.store.lockHolder("demo") == nil)
            #expect(!fixture.exists(fixture.root))
            let session = try await fixture.lock()
            #expect(try await fixture.store.lockHolder("demo")?.id == session.owner.id)
            await session.abandon()
            #expect(fixture.exists(fixture.folder.owner))
            #expect(try await fixture.store.lockHolder("demo") == nil)
            try await fixture.lock().release()
        }
    }

    @Test func bucketReportsLockHolder() async throws {
        try await S3Fixture.with { fixture in
            #expect(try await fixture.store.lockHolder("demo") == nil)
            try await fixture.lock().release()
            #expect(try await fixture.store.lockHolder("demo") == nil)
            let session = try await fixture.lock()
            await session.abandon()
            #expect(try await fixture.store.lockHolder("demo")?.id == session.owner.id)
            fixture.clock.advance(S3StateStore.standardLease * 2)
            #expect(try await fixture.store.lockHolder("demo") == nil)
        }
    }
}
