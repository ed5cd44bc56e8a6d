import AWSAPI
import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import StateStore

@Suite struct S3LockTests {
    /// Runs `body` with an in-memory bucket that uses the fixture's clock.
    private func with<Result>(sendsTimestamps: Bool = true, _ body: (S3Fixture, MemoryObjects) async throws -> Result) async throws
        -> Result
    {
        let clock = Shared<ManualClock?>(nil)
        let objects = MemoryObjects(sendsTimestamps: sendsTimestamps) { clock.value?.date ?? Date(timeIntervalSince1970: 0) }
        return try await S3Fixture.with(objects: objects) { fixture in
            clock.change { $0 = fixture.clock }
            return try await body(fixture, objects)
        }
    }

    @Test(arguments: S3Fixture.Kind.available)
    func lockConflictReportsHolder(_ kind: S3Fixture.Kind) async throws {
        try await S3Fixture.with(kind) { fixture in
            let owner = Sample.owner("create cluster demo")
            let first = try await fixture.store.lock("demo", as: owner, timeout: .zero, waiting: { _ in })
            let error = try await expectError(.tryAgain) { _ = try await fixture.lock() }
            for part in ["create cluster demo", owner.id, owner.who, "process \(getpid())", StateCoding.text(of: owner.since)] {
                #expect(error.cause.contains(part))
            }
            #expect(error.hint?.contains("--lock-timeout") == true && error.hint?.contains("ends in") == true)
            // Each cluster has its own lock.
            await (try await fixture.lock("other")).release()
            await first.release()
            await (try await fixture.lock()).release()
        }
    }

    @Test func holderIsReportedDespiteSlowResponse() async throws {
        try await with { fixture, _ in
            let first = try await fixture.lock()
            var store = fixture.store
            store.clock = { [clock = fixture.clock] in
                clock.advance(.seconds(2))
                return clock.now
            }
            let (slow, told) = (store, Shared(false))
            try await expectError(.tryAgain) {
                _ = try await slow.lock("demo", as: Sample.owner("second"), timeout: .seconds(1)) { _ in told.change { $0 = true } }
            }
            #expect(told.value)
            await first.release()
        }
    }

    @Test func lockExpiresOnlyAfterLease() async throws {
        try await with { fixture, _ in
            let first = try await fixture.lock()
            try await first.create(try Sample.state())
            for _ in 0..<3 {
                fixture.clock.advance(.seconds(80))
                try await first.lease.renew()
                try await expectError(.tryAgain) { _ = try await fixture.lock() }
            }
            // The holder counts from before its renewal. Others wait an extra 10% plus two seconds.
            fixture.clock.advance(.seconds(90 + 9))
            try await expectError(.tryAgain) { _ = try await fixture.lock() }
            fixture.clock.advance(.seconds(4))
            let second = try await fixture.lock()
            #expect(await second.state != nil)
            await second.release()
        }
    }

    @Test func lockExpiresWithoutServerTimestamps() async throws {
        try await with(sendsTimestamps: false) { fixture, _ in
            let first = try await fixture.lock()
            let told = Shared(false)
            try await withChildTasks { tasks in
                let second = tasks.start {
                    try await fixture.store.lock("demo", as: Sample.owner("second"), timeout: .seconds(3600)) { _ in
                        told.change { $0 = true }
                    }
                }
                while !told.value { try await Task.sleep(for: .milliseconds(5)) }
                fixture.clock.advance(.seconds(102))
                let session = try await second.value
                try await expectError(.tryAgain) { try await first.ensureHeld(for: .seconds(30)) }
                await session.release()
            }
        }
    }

    /// The keeper polls for the lock in this way.
    @Test func nonWaitingAttemptsAccumulateWithoutServerTimestamps() async throws {
        try await with(sendsTimestamps: false) { fixture, _ in
            let first = try await fixture.lock()
            for _ in 1...2 {
                try await expectError(.tryAgain) { _ = try await fixture.lock() }
                fixture.clock.advance(.seconds(51))
            }
            let second = try await fixture.lock()
            try await expectError(.tryAgain) { try await first.ensureHeld(for: .seconds(30)) }
            // The count restarts for a new holder.
            try await expectError(.tryAgain) { _ = try await fixture.lock() }
            await second.release()
        }
    }

    /// The key guarantee: a process stalls until its lock has expired and another process has made changes.
    @Test func sessionThatLostLockWritesNothing() async throws {
        try await with { fixture, objects in
            let first = try await fixture.lock()
            try await first.create(try Sample.state())
            try await first.record(.machineIntended(try Sample.machine(1)))
            try await first.ensureHeld(for: .seconds(30))
            fixture.clock.advance(.seconds(103))
            let second = try await fixture.lock()
            try await second.record(.machineIntended(try Sample.machine(2)))
            func all() -> [String: [UInt8]?] { Dictionary(uniqueKeysWithValues: objects.keys.map { ($0, objects.bytes($0)) }) }
            let before = all()
            let error = try await expectError(.tryAgain) { try await first.ensureHeld(for: .seconds(30)) }
            #expect(error.cause.contains("went to") && error.cause.contains(second.owner.id))
            try await expectError(.tryAgain) { try await first.record(.machineIntended(try Sample.machine(3))) }
            try await expectError(.tryAgain) { try await first.checkpoint() }
            try await expectError(.tryAgain) { _ = try await first.saveSecrets(["a": SecretsTests.secret]) }
            try await expectError(.tryAgain) { try await first.remove() }
            await first.release()
            #expect(all() == before)
            try await second.record(.machineIntended(try Sample.machine(4)))
            await second.release()
            #expect(try await fixture.store.readState("demo")?.machines.count == 3)
        }
    }

    /// The session stalls during a write, so its segment arrives after another session has taken the lock.
    @Test func lateSegmentFailsBothSessions() async throws {
        try await with { fixture, objects in
            let first = try await fixture.lock()
            try await first.create(try Sample.state())
            let second = Shared<S3StateSession?>(nil)
            objects.before { act, key in
                guard act == .put, key.contains("/journal/"), second.value == nil else { return }
                fixture.clock.advance(.seconds(103))
                second.change { $0 = nil }
                objects.before { _, _ in }
                let session = try await fixture.lock()
                second.change { $0 = session }
            }
            try await expectError(.tryAgain) { try await first.record(.machineIntended(try Sample.machine(1))) }
            let session = try #require(second.value)
            // The late segment is in the journal, but the second session didn't load it, so that session's write fails too.
            let error = try await expectError(.tryAgain) { try await session.record(.machineIntended(try Sample.machine(2))) }
            #expect(error.cause.contains("another process wrote"))
            await session.release()
            let third = try await fixture.lock()
            #expect(await third.state?.machines.keys.sorted() == ["demo-nodes-a-1"], "the intent was recorded but never acted on")
            await third.release()
        }
    }

    /// Simulates a laptop that slept while no other process took the lock.
    @Test func expiredLockContinuesIfNotTaken() async throws {
        try await with { fixture, _ in
            let session = try await fixture.lock()
            try await session.create(try Sample.state())
            fixture.clock.advance(.seconds(3600))
            try await session.ensureHeld(for: .seconds(30))
            try await session.record(.deleting)
            await session.release()
        }
    }

    @Test func lockIsLostInTimeWhenRenewalsFail() async throws {
        try await with { fixture, objects in
            let session = try await fixture.lock()
            objects.before { _, _ in throw MemoryObjects.Fault.lostRequest }
            fixture.clock.advance(.seconds(59))
            try await session.ensureHeld(for: .seconds(30))
            try await session.ensureHeld(for: .seconds(31))
            fixture.clock.advance(.seconds(2))
            let error = try await expectError(.tryAgain) { try await session.ensureHeld(for: .seconds(30)) }
            #expect(error.cause.contains("could not be renewed") && error.retry == .permanent)
            objects.before { _, _ in }
            // Once reported as lost, the lock stays lost.
            try await expectError(.tryAgain) { try await session.ensureHeld(for: .zero) }
            // A call longer than the lease may start if half of the lease remains.
            let other = try await fixture.lock("other")
            fixture.clock.advance(.seconds(44))
            objects.before { _, _ in throw MemoryObjects.Fault.lostRequest }
            try await other.ensureHeld(for: .seconds(600))
            fixture.clock.advance(.seconds(2))
            try await expectError(.tryAgain) { try await other.ensureHeld(for: .seconds(600)) }
        }
    }

    @Test func lostResponseDoesNotLoseLock() async throws {
        try await with { fixture, objects in
            let session = try await fixture.lock()
            let faults = Shared(1)
            objects.before { act, _ in
                guard act == .put,
                    faults.change({
                        let left = $0; $0 = 0; return left
                    }) > 0
                else { return }
                throw MemoryObjects.Fault.lostResponse
            }
            try await expectError(.unreachable) { try await session.lease.renew() }
            try await session.lease.renew()
            try await session.lease.verify()
            fixture.clock.advance(.seconds(60))
            try await session.lease.renew()
            fixture.clock.advance(.seconds(60))
            try await session.ensureHeld(for: .seconds(30))
            await session.release()
            await (try await fixture.lock()).release()
        }
    }

    @Test func serviceWithUnquotedETagsWorks() async throws {
        try await S3Fixture.with(objects: MemoryObjects(expected: { $0.replacing("\"", with: "") })) { fixture in
            for _ in 1...2 {
                let session = try await fixture.lock()
                try await session.lease.renew()
                await session.release()
            }
        }
    }

    @Test func serviceRejectingAllETagsIsRefused() async throws {
        try await S3Fixture.with(objects: MemoryObjects(expected: { _ in "never" })) { fixture in
            let error = try await expectError(.refused) { _ = try await fixture.lock() }
            #expect(error.cause.contains("If-Match"))
        }
    }

    @Test func serviceIgnoringConditionsIsRefused() async throws {
        try await S3Fixture.with(objects: MemoryObjects(obeysConditions: false)) { fixture in
            let error = try await expectError(.refused) { _ = try await fixture.lock() }
            #expect(error.cause.contains("cannot keep two runs apart"))
        }
    }

    /// The holder counts from its last confirmed renewal, while others count from the last one that took effect.
    @Test func renewalAfterLostResponseWritesNewBytes() async throws {
        try await with { fixture, objects in
            let session = try await fixture.lock()
            let key = fixture.keys.lock
            var puts = [try #require(objects.bytes(key))]
            objects.before { act, _ in if act == .put { throw MemoryObjects.Fault.lostResponse } }
            _ = try? await session.lease.renew()
            objects.before { _, _ in }
            puts.append(try #require(objects.bytes(key)))
            fixture.clock.advance(.seconds(50))
            try await session.lease.renew()
            puts.append(try #require(objects.bytes(key)))
            #expect(Set(puts).count == 3, "S3 derives the ETag from the content")
            fixture.clock.advance(.seconds(85))
            try await session.ensureHeld(for: .seconds(1))
            try await expectError(.tryAgain) { _ = try await fixture.lock() }
            await session.release()
        }
    }

    /// A release must also supersede a renewal that took effect but got no response.
    @Test func releaseWorksAfterUnconfirmedRenewal() async throws {
        try await with { fixture, objects in
            let session = try await fixture.lock()
            objects.before { act, _ in if act == .put { throw MemoryObjects.Fault.lostResponse } }
            _ = try? await session.lease.renew()
            objects.before { _, _ in }
            await session.release()
            await (try await fixture.lock()).release()
        }
    }

    @Test func lockOfDeadLocalProcessIsTakenOver() async throws {
        try await with { fixture, objects in
            let session = try await fixture.lock()
            await session.abandon()
            let current = try #require(ProcessIdentity.current)
            #expect(!current.isDead)
            var document = try LockDocument(try #require(objects.bytes(fixture.keys.lock)), cluster: "demo", key: "")
            #expect(document.process == current)
            // Simulate an earlier process with the same pid.
            document.process?.started -= 1
            #expect(document.process?.isDead == true)
            // Liveness is unknown for a process on another machine or from before a reboot.
            document.process?.machine = "elsewhere"
            #expect(document.process?.isDead == false)
            objects.set(fixture.keys.lock, try document.bytes())
            try await expectError(.tryAgain) { _ = try await fixture.lock() }
            document.process?.machine = current.machine
            objects.set(fixture.keys.lock, try document.bytes())
            await (try await fixture.lock()).release()
        }
    }

    @Test(arguments: S3Fixture.Kind.available)
    func waiterAcquiresLockAfterRelease(_ kind: S3Fixture.Kind) async throws {
        try await S3Fixture.with(kind) { fixture in
            try await StoreContract.checkWaiterAcquiresLock(fixture.store, try await fixture.lock())
        }
    }

    @Test func waitingCanBeCancelled() async throws {
        try await with { fixture, _ in
            try await StoreContract.waitingCanBeCancelled(fixture.store, try await fixture.lock())
        }
    }

    @Test(arguments: S3Fixture.Kind.available)
    func lockIsExclusive(_ kind: S3Fixture.Kind) async throws {
        try await S3Fixture.with(kind) { fixture in
            let inside = Shared((now: 0, most: 0, entered: 0))
            let store = fixture.store
            try await withThrowingTaskGroup(of: Void.self) { group in
                for _ in 1...8 {
                    group.addTask {
                        for _ in 1...2 {
                            try await store.withLock("demo", as: Sample.owner("race"), timeout: .seconds(1200)) { _ in
                                inside.change {
                                    $0.now += 1
                                    $0.entered += 1
                                    $0.most = max($0.most, $0.now)
                                }
                                await Task.yield()
                                inside.change { $0.now -= 1 }
                            }
                        }
                    }
                }
                // The fixture's clock is stopped, so waiters never time out or see the lock expire.
                try await group.waitForAll()
            }
            #expect(inside.value.entered == 16 && inside.value.most == 1)
        }
    }

    @Test func breakingLockRequiresIDAndStopsHolder() async throws {
        try await with { fixture, _ in
            try await expectError(.notFound) { try await fixture.store.breakLock("demo", id: "x") }
            let session = try await fixture.lock()
            try await session.create(try Sample.state())
            let wrong = try await expectError(.refused) { try await fixture.store.breakLock("demo", id: "x") }
            #expect(wrong.cause.contains(session.owner.id))
            fixture.clock.advance(.seconds(30))
            let broken = try await fixture.store.breakLock("demo", id: session.owner.id)
            #expect(broken.holder.id == session.owner.id)
            #expect(broken.mayActFor.map { (.seconds(65)...(.seconds(75))).contains($0) } == true, "\(broken)")
            let error = try await expectError(.tryAgain) { try await session.record(.deleting) }
            #expect(error.cause.contains("removed by 'slipway unlock'"))
            try await expectError(.notFound) { try await fixture.store.breakLock("demo", id: session.owner.id) }
            await (try await fixture.lock()).release()
        }
    }

    @Test func lockFromNewerVersionIsRefused() async throws {
        try await with { fixture, objects in
            objects.set(fixture.keys.lock, Array(#"{"formatVersion":2}"#.utf8))
            let error = try await expectError(.refused) { _ = try await fixture.lock() }
            #expect(error.cause.contains("format version is 2"))
            objects.set(fixture.keys.lock, Array("x".utf8))
            try await expectError(.refused) { _ = try await fixture.lock() }
            #expect(objects.bytes(fixture.keys.lock) == Array("x".utf8))
        }
    }
}
