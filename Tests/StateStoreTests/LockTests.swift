import ClusterModel
import Foundation
import Glibc
import HostFiles
import TestSupport
import Testing

@testable import StateStore

/// A separate process that holds the lock, as another Slipway process would.
private final class Holder: Sendable {
    private let running: AsyncStream<Void>
    private let input: Pipe
    let pid: Int32

    init(_ folder: ClusterFolder) async throws {
        try FileManager.default.createDirectory(atPath: folder.path, withIntermediateDirectories: true)
        let process = Process()
        let input = Pipe()
        let output = Pipe()
        process.executableURL = URL(fileURLWithPath: "/usr/bin/flock")
        // With -o, the child command doesn't inherit the lock. It exits when this process closes the pipe.
        process.arguments = ["-o", folder.lock, "/bin/sh", "-c", "echo locked; cat"]
        process.standardInput = input
        process.standardOutput = output
        let (running, end) = AsyncStream.makeStream(of: Void.self)
        process.terminationHandler = { _ in end.finish() }
        try process.run()
        pid = process.processIdentifier
        self.input = input
        self.running = running
        let handle = output.fileHandleForReading
        let said = try await BlockingWork.run { handle.availableData }
        try #require(String(decoding: said, as: UTF8.self) == "locked\n")
    }

    /// Sends SIGKILL and waits until the process is reaped.
    func killAndWait() async throws {
        kill(pid, SIGKILL)
        // Foundation only reports that a process has exited once its children have exited too.
        try input.fileHandleForWriting.close()
        // `waitUntilExit` would spin a CPU core.
        for await _ in running {}
    }

    deinit { kill(pid, SIGKILL) }
}

private actor Counter {
    private var inside = 0
    private(set) var most = 0
    private(set) var entered = 0

    func enter() {
        inside += 1
        entered += 1
        most = max(most, inside)
    }

    func leave() { inside -= 1 }
}

@Suite struct LockTests {
    @Test func lockConflictReportsHolder() async throws {
        try await Fixture.with { fixture in
            let first = try await fixture.store.lock("demo", as: Sample.owner("create cluster demo"), timeout: .zero, waiting: { _ in })
            let error = try await expectError(.tryAgain) { _ = try await fixture.lock() }
            #expect(error.cause.contains("create cluster demo"))
            #expect(error.cause.contains(first.owner.id))
            #expect(error.cause.contains("\(first.owner.user)@\(first.owner.host)"))
            #expect(error.cause.contains("process \(getpid())"))
            #expect(error.cause.contains(StateCoding.text(of: first.owner.since)))
            #expect(error.hint?.contains("--lock-timeout") == true)
            #expect(error.retry == .transient)
            // Each cluster has its own lock.
            await (try await fixture.lock("other")).release()
            await first.release()
            await (try await fixture.lock()).release()
        }
    }

    /// After an NFS server restart, two runs can both hold the lock and write the owner file.
    @Test func sessionThatLostLockWritesNothing() async throws {
        try await Fixture.with { fixture in
            let first = try await fixture.lock()
            try await first.create(Sample.state())
            let before = try fixture.read(fixture.folder.state)
            try fixture.write(StateCoding.encode(Sample.owner("delete cluster demo")), to: fixture.folder.owner)
            let error = try await expectError(.failed) { try await first.record(.etcd(.initialised(token: "t"))) }
            #expect(error.cause.contains("delete cluster demo") && error.cause.contains("lost this run's lock"))
            await #expect(throws: SlipwayError.self) { try await first.saveSecrets(["a": Secret("b")]) }
            await first.abandon()
            #expect(try fixture.read(fixture.folder.state) == before)
            #expect(try fixture.read(fixture.folder.journal).isEmpty)
        }
    }

    /// Deleting a cluster may be the only way to free space, and that needs the lock.
    @Test func lockCanBeTakenOnFullDisk() async throws {
        let hook = Hook()
        try await Fixture.with(files: hook.files) { fixture in
            let first = try await fixture.lock()
            try await first.create(Sample.state())
            // As after a kill, the owner file is left behind.
            await first.abandon()
            let owner = fixture.folder.owner
            hook.set { act, path in if act == .write, path.hasPrefix(owner) { throw FailureTests.full } }
            let second = try await fixture.lock()
            #expect(!fixture.exists(owner), "the first session would be reported as the holder")
            try await second.record(.deleting)
            let error = try await expectError(.tryAgain) { _ = try await fixture.lock() }
            #expect(error.cause.contains("an unidentified process"))
            try await second.remove()
            await second.release()
            #expect(!fixture.exists(fixture.folder.path))
        }
    }

    /// Needs root to mount a small disk. Holds the host lock, because other tests would notice the mount.
    @Test(.enabled(if: geteuid() == 0)) func clusterOnFullDiskCanBeDeleted() async throws {
        try await HostLock.with {
            try await Fixture.with { fixture in
                try FileManager.default.createDirectory(atPath: fixture.root, withIntermediateDirectories: true)
                try #require(mount("tmpfs", fixture.root, "tmpfs", 0, "size=2m") == 0, "errno \(errno)")
                defer { umount2(fixture.root, Int32(MNT_DETACH)) }
                let first = try await fixture.lock()
                try await first.create(try Sample.state())
                await first.release()
                let second = try await fixture.lock()
                for change in try Sample.changes() { try await second.record(change) }
                // Leave the journal unfolded.
                await second.abandon()

                let file = try Descriptor("\(fixture.root)/full", O_WRONLY | O_CREAT)
                #expect(throws: SystemError.self) { while true { try file.write([UInt8](repeating: 1, count: 4096)) } }
                #expect(FileSystem().freeBytes(fixture.root) == 0)
                // A preview runs first, and must leave the reserved space for the delete.
                await (try await fixture.lock()).release()
                #expect(FileSystem().size(fixture.folder.lock) ?? 0 > 128 << 10)
                let last = try await fixture.lock()
                try await last.record(.deleting)
                try await last.remove()
                await last.release()
                #expect(try await fixture.store.readState("demo") == nil)
            }
        }
    }

    @Test func killedProcessReleasesLock() async throws {
        try await Fixture.with { fixture in
            let holder = try await Holder(fixture.folder)
            var owner = Sample.owner("update cluster demo")
            owner.pid = holder.pid
            try fixture.write(try StateCoding.encode(owner), to: fixture.folder.owner)
            let error = try await expectError(.tryAgain) { _ = try await fixture.lock() }
            #expect(error.cause.contains("process \(holder.pid)") && error.cause.contains(owner.id))
            try await holder.killAndWait()
            let session = try await fixture.lock()
            let text = try #require(FileLock.readOwner(fixture.folder, FileSystem()))
            #expect(text.id == session.owner.id, "the dead process's owner file is overwritten")
            await session.release()
            #expect(!fixture.exists(fixture.folder.owner))
        }
    }

    @Test func deadProcessIsNeverReportedAsHolder() async throws {
        try await Fixture.with { fixture in
            let dead = try await Holder(ClusterFolder(path: "\(fixture.base)/elsewhere"))
            try await dead.killAndWait()
            let holder = try await Holder(fixture.folder)
            var owner = Sample.owner("update cluster demo")
            owner.pid = dead.pid
            try fixture.write(try StateCoding.encode(owner), to: fixture.folder.owner)
            let error = try await expectError(.tryAgain) { _ = try await fixture.lock() }
            #expect(error.cause.contains("an unidentified process"))
            try await holder.killAndWait()
        }
    }

    @Test func waiterAcquiresLockAfterRelease() async throws {
        try await Fixture.with { fixture in
            try await StoreContract.checkWaiterAcquiresLock(fixture.store, try await fixture.lock())
        }
    }

    @Test func waitingTimesOut() async throws {
        try await Fixture.with { fixture in
            let first = try await fixture.lock()
            let start = ContinuousClock.now
            try await expectError(.tryAgain) { _ = try await fixture.lock(timeout: .milliseconds(500)) }
            #expect(ContinuousClock.now - start >= .milliseconds(400))
            await first.release()
        }
    }

    @Test func waitingCanBeCancelled() async throws {
        try await Fixture.with { fixture in
            try await StoreContract.waitingCanBeCancelled(fixture.store, try await fixture.lock())
        }
    }

    @Test func lockIsExclusiveWhileFolderIsRecreated() async throws {
        try await Fixture.with { fixture in
            let counter = Counter()
            let store = fixture.store
            try await withThrowingTaskGroup(of: Void.self) { group in
                for _ in 1...12 {
                    group.addTask {
                        for _ in 1...3 {
                            try await store.withLock("demo", as: Sample.owner("race"), timeout: .seconds(1200)) { _ in
                                await counter.enter()
                                await counter.leave()
                            }
                        }
                    }
                }
                try await group.waitForAll()
            }
            #expect(await counter.entered == 36)
            #expect(await counter.most == 1)
            #expect(!fixture.exists(fixture.folder.path))
        }
    }

    /// The lock file and its folder are removed after the file is opened but before it is locked.
    @Test func lockOnRemovedFileDoesNotCount() async throws {
        let hook = Hook()
        try await Fixture.with(files: hook.files) { fixture in
            let folder = fixture.folder
            let other = Shared<FileLock?>(nil)
            let times = Shared(0)
            hook.set { act, _ in
                guard act == .lock,
                    times.change({
                        $0 += 1; return $0
                    }) == 1
                else { return }
                try FileManager.default.removeItem(atPath: folder.path)
                let lock = try FileLock.attempt(folder, as: Sample.owner("other"), FileSystem())
                other.change { $0 = lock }
            }
            let error = try await expectError(.tryAgain) { _ = try await fixture.lock() }
            #expect(error.cause.contains("'other'"))
            #expect(times.value >= 2)
            try #require(other.value).unlock()
            await (try await fixture.lock()).release()
        }
    }

    @Test func descriptorsAreCloseOnExec() async throws {
        try await Fixture.with { fixture in
            let session = try await fixture.lock()
            try await session.create(try Sample.state())
            let log = try await session.runLog("r1")
            var found: Set<String> = []
            for name in try FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd") {
                guard let number = Int32(name),
                    let path = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/fd/\(name)"),
                    path.hasPrefix(fixture.folder.path)
                else { continue }
                found.insert(String(path.dropFirst(fixture.folder.path.count + 1)))
                #expect(fcntl(number, F_GETFD) & FD_CLOEXEC != 0, "\(path)")
            }
            #expect(found.contains("lock"))
            #expect(found.contains { $0.hasPrefix("journal.jsonl") })
            #expect(found.contains("runs/r1.jsonl"))
            _ = await log.close()
            await session.release()
        }
    }

    @Test func lockIsReleasedWhenBodyThrows() async throws {
        try await Fixture.with { fixture in
            try await expectError(.failed) {
                try await fixture.store.withLock("demo", as: Sample.owner("x")) { _ in throw FailureTests.full }
            }
            await (try await fixture.lock()).release()
        }
    }

    @Test func breakingLockRequiresIDAndDeadHolder() async throws {
        try await Fixture.with { fixture in
            try await expectError(.notFound) { try await fixture.store.breakLock("demo", id: "x") }
            let session = try await fixture.lock()
            let wrong = try await expectError(.refused) { try await fixture.store.breakLock("demo", id: "x") }
            #expect(wrong.cause.contains(session.owner.id))
            let alive = try await expectError(.refused) { try await fixture.store.breakLock("demo", id: session.owner.id) }
            #expect(alive.cause.contains("alive"))
            await session.release()
            let holder = try await Holder(fixture.folder)
            try await holder.killAndWait()
            var owner = Sample.owner("update cluster demo")
            owner.pid = holder.pid
            try fixture.write(try StateCoding.encode(owner), to: fixture.folder.owner)
            try await fixture.store.breakLock("demo", id: owner.id)
            #expect(!fixture.exists(fixture.folder.owner))
            await (try await fixture.lock()).release()
        }
    }

    @Test(arguments: ["", ".", "..", "a/b", ".hidden", "a b", "é", "a\0b"])
    func invalidClusterNamesAreRefused(name: String) async throws {
        try await Fixture.with { fixture in
            try await expectError(.usage) { _ = try await fixture.store.readState(name) }
            try await expectError(.usage) { _ = try await fixture.lock(name) }
            #expect(!fixture.exists(fixture.root))
        }
    }
}
