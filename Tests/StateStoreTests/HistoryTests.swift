import AWSAPI
import ClusterModel
import Foundation
import Testing

@testable import StateStore

@Suite struct HistoryTests {
    @Test func recentStatesAreKept() async throws {
        try await Fixture.with { fixture in
            #expect(try await fixture.store.history("demo").isEmpty)
            let session = try await fixture.lock()
            try await session.create(try Sample.state())
            #expect(try await fixture.store.history("demo").map(\.state.serial) == [0])
            for ordinal in 1...12 {
                try await session.record(.machineIntended(try Sample.machine(ordinal)))
                try await session.checkpoint()
            }
            try await session.record(.deleting)
            let history = try await fixture.store.history("demo")
            #expect(history.map(\.state.serial) == Array(2...11) + [13], "ten backups, then the current state including the journal")
            #expect(history.dropLast().allSatisfy { $0.written != nil } && history.last?.written == nil)
            #expect(history.last?.state == (await session.state))
            // Corrupted backups and those of another lineage are omitted.
            try fixture.write("nonsense".utf8, to: fixture.folder.backup(serial: 5))
            var foreign = try Sample.state()
            foreign.lineage = "another"
            foreign.serial = 6
            try fixture.write(StateDocument(foreign).bytes(), to: fixture.folder.backup(serial: 6))
            #expect(try await fixture.store.history("demo").map(\.state.serial) == [2, 3, 4, 7, 8, 9, 10, 11, 13])
            await session.release()
        }
    }

    /// The user restored a backup over the state, as error hints advise, so serials are reused.
    @Test func newStatesAreKeptAfterRollback() async throws {
        try await Fixture.with { fixture in
            let session = try await fixture.lock()
            try await session.create(try Sample.state())
            for ordinal in 1...15 {
                try await session.record(.machineIntended(try Sample.machine(ordinal)))
                try await session.checkpoint()
            }
            await session.release()
            try fixture.write(try fixture.read(fixture.folder.backup(serial: 8)), to: fixture.folder.state)

            let next = try await fixture.lock()
            #expect(fixture.folder.newestGoodBackup(fixture.store.files)?.serial == 8)
            for ordinal in 21...24 {
                try await next.record(.machineIntended(try Sample.machine(ordinal)))
                try await next.checkpoint()
            }
            await next.release()
            let history = try await fixture.store.history("demo").map(\.state)
            #expect(history.map(\.serial) == Array(5...12))
            #expect(history.last?.machines["demo-nodes-a-9"] == nil && history.last?.highWater["nodes"] == 24)
            for (old, new) in zip(history, history.dropFirst()) { #expect(Set(old.machines.keys).isStrictSubset(of: new.machines.keys)) }
            #expect(fixture.folder.newestGoodBackup(fixture.store.files)?.serial == 11)
            // Abandoned states remain available for inspection, and are deleted with the cluster.
            let names = try FileManager.default.contentsOfDirectory(atPath: fixture.folder.backups)
            #expect(names.count { $0.hasPrefix("abandoned-") } == 6, "\(names.sorted())")
            let last = try await fixture.lock()
            try await last.remove()
            await last.release()
            #expect(!fixture.exists(fixture.folder.path))
        }
    }

    /// The user restores their own copy of a state whose serial has since been reused.
    @Test func backupWithSameSerialIsReplaced() async throws {
        try await Fixture.with { fixture in
            let session = try await fixture.lock()
            try await session.create(try Sample.state())
            try await session.record(.machineIntended(try Sample.machine(1)))
            await session.release()
            let copy = try fixture.read(fixture.folder.state)
            try fixture.write(try fixture.read(fixture.folder.backup(serial: 0)), to: fixture.folder.state)
            for ordinal in [2, 3] {
                let next = try await fixture.lock()
                try await next.record(.machineIntended(try Sample.machine(ordinal)))
                await next.release()
            }
            try fixture.write(copy, to: fixture.folder.state)
            let last = try await fixture.lock()
            try await last.record(.deleting)
            await last.release()
            #expect(try await fixture.store.history("demo").map { $0.state.machines.keys.sorted() }.last == ["demo-nodes-a-1"])
            #expect(try StateDocument(fixture.read(fixture.folder.backup(serial: 1))).state.machines.keys.sorted() == ["demo-nodes-a-1"])
        }
    }

    @Test func newStatesAreKeptAfterRollbackOnS3() async throws {
        try await S3Fixture.with { fixture in
            let session = try await fixture.lock()
            try await session.create(try Sample.state())
            for ordinal in 1...15 {
                try await session.record(.machineIntended(try Sample.machine(ordinal)))
                try await session.checkpoint()
            }
            await session.release()
            let old = try #require(try await fixture.objects.get(fixture.keys.history(serial: 8)))
            _ = try await fixture.objects.put(fixture.keys.state, old.bytes, if: .none)
            let next = try await fixture.lock()
            for ordinal in 21...24 {
                try await next.record(.machineIntended(try Sample.machine(ordinal)))
                try await next.checkpoint()
            }
            await next.release()
            #expect(try await fixture.store.history("demo").map(\.state.serial) == Array(5...12))
            #expect(try await fixture.store.newestGoodBackup(fixture.keys)?.serial == 11)
            #expect(try await fixture.names(fixture.keys.history).count { $0.hasPrefix("abandoned-") } == 6)
        }
    }
}
