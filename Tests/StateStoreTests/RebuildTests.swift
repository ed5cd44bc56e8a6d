import ClusterModel
import Foundation
import HostFiles
import TestSupport
import Testing

@testable import StateStore

/// Tests rebuilding a lost state from one recovered elsewhere.
@Suite struct RebuildTests {
    private let secrets = ["ssh.key": Secret("private")]

    /// Creates a cluster with secrets, backups and a journal, then deletes its state document.
    private func createLostCluster(_ fixture: Fixture) async throws {
        let session = try await fixture.lock()
        try await session.create(try Sample.state())
        try await session.saveSecrets(secrets)
        for change in try Sample.changes().dropLast() {
            try await session.record(change)
            try await session.checkpoint()
        }
        try await session.record(.network(nil))
        await session.abandon()
        try FileManager.default.removeItem(atPath: fixture.folder.state)
    }

    @Test func lostDocumentErrorSuggestsRecover() async throws {
        try await Fixture.with { fixture in
            try await createLostCluster(fixture)
            let error = try await expectError(.notFound) { _ = try await fixture.store.readState("demo") }
            #expect(error.hint?.hasPrefix("add --recover, as in slipway update cluster demo --recover") == true)
        }
    }

    @Test func rebuildRestoresStateAndContinuesSerials() async throws {
        try await Fixture.with { fixture in
            try await createLostCluster(fixture)
            let session = try await fixture.lock()
            #expect(await session.state == nil)
            #expect(try await session.secrets()?["ssh.key"]?.revealText() == "private", "secrets are readable without a state")
            var found = try Sample.state()
            found.lineage = "another"
            let use = try await session.rebuild(found, secrets: secrets)
            #expect(!use.created)
            try await session.record(.machineIntended(try Sample.machine(1)))
            await session.release()
            let state = try #require(try await fixture.store.readState("demo"))
            #expect(state.lineage == "another" && state.machines.count == 1)
            #expect(try state.serial > Sample.changes().count - 2, "above every backup: \(state.serial)")
            #expect(try await fixture.store.readSecrets("demo")?["ssh.key"]?.revealText() == "private")
            let names = try FileManager.default.contentsOfDirectory(atPath: fixture.folder.path)
            #expect(names.contains { $0.hasPrefix("journal.jsonl.lost-") }, "\(names)")
        }
    }

    @Test func rebuildInitializesEmptyStore() async throws {
        try await Fixture.with { fixture in
            let session = try await fixture.lock()
            #expect(try await session.rebuild(try Sample.state(), secrets: secrets).created)
            await session.release()
            #expect(try await fixture.store.readState("demo") == Sample.state())
            #expect(try await fixture.store.readSecrets("demo") != nil)
        }
    }

    @Test func rebuildRefusesToReplaceCurrentState() async throws {
        try await Fixture.with { fixture in
            let session = try await fixture.lock()
            try await session.create(try Sample.state())
            try await expectError(.exists) { _ = try await session.rebuild(try Sample.state(), secrets: secrets) }
            await session.release()
        }
    }

    /// The store is an older copy, so the recovered state supersedes it.
    @Test func newerRecoveredStateReplacesOlderOne() async throws {
        func check(_ session: any StateSession, _ store: any StateStore) async throws {
            try await session.create(try Sample.state())
            try await session.record(.machineIntended(try Sample.machine(1)))
            var found = try Sample.state()
            found.serial = 1000
            found.highWater = ["nodes": 7]
            var other = found
            other.uid = "ffffffff"
            try await expectError(.exists) { _ = try await session.rebuild(other, secrets: secrets) }
            _ = try await session.rebuild(found, secrets: secrets)
            #expect(try await store.readState("demo") == found)
            try await session.record(.machineIntended(try Sample.machine(8)))
            await session.abandon()
            #expect(try await store.readState("demo")?.serial == 1001)
            #expect(try await store.readSecrets("demo") == secrets)
            #expect(try await store.history("demo").map(\.state.serial).contains(1), "the older one is kept")
        }
        try await Fixture.with { try await check(try await $0.lock(), $0.store) }
        try await S3Fixture.with { try await check(try await $0.lock(), $0.store) }
    }

    /// Whichever file operation fails, the state is either still lost or complete with its secrets, and a retry succeeds.
    @Test func interruptedRebuildCanBeRetried() async throws {
        for act in 1...120 {
            let hook = Hook()
            let isOver = try await Fixture.with(files: hook.files) { fixture in
                try await createLostCluster(fixture)
                let left = Shared(act)
                hook.set { _, _ in
                    let now = left.change { number in
                        number -= 1
                        return number
                    }
                    if now <= 0 { throw FailureTests.full }
                }
                if let session = try? await fixture.lock() {
                    _ = try? await session.rebuild(try Sample.state(), secrets: secrets)
                    await session.abandon()
                }
                hook.clear()
                // A process that another test is starting shares the lock's descriptor until it has called exec.
                let session = try await fixture.lock(timeout: .seconds(60))
                if await session.state == nil { _ = try await session.rebuild(try Sample.state(), secrets: secrets) }
                await session.release()
                #expect(try await fixture.store.readState("demo")?.uid == Sample.state().uid, "failed at operation \(act)")
                #expect(try await fixture.store.readSecrets("demo")?["ssh.key"]?.revealText() == "private", "failed at operation \(act)")
                return left.value > 0
            }
            if isOver { return }
        }
        Issue.record("the rebuild takes more file operations than were tried")
    }
}
