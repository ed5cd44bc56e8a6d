import ClusterModel
import Dispatch
import HostFiles
import Testing

@testable import StateStore

@Suite struct ReaderTests {
    /// The checkpoint happens after the reader has read the document, but before it reads the journal.
    @Test(arguments: [0, 1, 3])
    func readerDetectsConcurrentCheckpoint(later: Int) async throws {
        let hook = Hook()
        try await Fixture.with { fixture in
            let session = try await fixture.lock()
            try await session.create(try Sample.state())
            for ordinal in 1...3 { try await session.record(.machineIntended(try Sample.machine(ordinal))) }
            let reader = FileStateStore(root: fixture.root, key: fixture.store.key, context: .live, files: hook.files)
            let journal = fixture.folder.journal
            let times = Shared(0)
            hook.set { act, path in
                guard act == .open, path == journal,
                    times.change({
                        $0 += 1; return $0
                    }) == 1
                else { return }
                // The reader runs on its own thread, so blocking is safe.
                let done = DispatchSemaphore(value: 0)
                Task {
                    try await session.checkpoint()
                    for ordinal in 4..<(4 + later) { try await session.record(.machineIntended(try Sample.machine(ordinal))) }
                    done.signal()
                }
                done.wait()
            }
            let state = try await reader.readState("demo")
            #expect(state?.serial == 3 + later)
            #expect(await session.state == state)
            #expect(times.value == 2)
            await session.release()
        }
    }

    @Test func unlockedReadsAreConsistentAndMonotonic() async throws {
        try await Fixture.with { fixture in
            try await StoreContract.checkReadsAreConsistent(fixture.store, try await fixture.lock(), rounds: 150)
        }
    }
}
