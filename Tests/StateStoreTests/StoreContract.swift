import ClusterModel
import Testing

@testable import StateStore

/// Checks that every kind of store must pass. Each takes a session that has just locked "demo".
enum StoreContract {
    static func checkWaiterAcquiresLock(_ store: any StateStore, _ first: any StateSession) async throws {
        let seen = Shared<[String?]>([])
        let (released, signal) = AsyncStream<Void>.makeStream()
        try await withChildTasks { tasks in
            let release = tasks.start {
                for await _ in released { break }
                await first.release()
            }
            let second = try await store.lock("demo", as: Sample.owner("second"), timeout: .seconds(600)) { holder in
                seen.change { $0.append(holder?.id) }
                signal.finish()
            }
            await release.value
            #expect(seen.value == [first.owner.id], "the holder is reported once")
            await second.release()
        }
    }

    static func waitingCanBeCancelled(_ store: any StateStore, _ first: any StateSession) async throws {
        let (waits, signal) = AsyncStream<Void>.makeStream()
        let waiter = Task {
            _ = try await store.lock("demo", as: Sample.owner("second"), timeout: .seconds(600)) { _ in signal.finish() }
        }
        for await _ in waits {}
        waiter.cancel()
        await #expect(throws: CancellationError.self) { try await waiter.value }
        await first.release()
    }

    /// Reads while a writer records and checkpoints, until both have done enough rounds. Each machine's ordinal equals its change's serial,
    /// which exposes a state that mixes two points in time.
    static func checkReadsAreConsistent(
        _ store: any StateStore, _ session: any StateSession, rounds: Int
    ) async throws {
        try await session.create(try Sample.state())
        let recorded = Shared(0)
        let isOver = Shared(false)
        let reads = Shared(0)
        try await withThrowingTaskGroup(of: Void.self) { group in
            for _ in 1...3 {
                group.addTask {
                    // If one reader fails, stop the others and the writer.
                    defer { isOver.change { $0 = true } }
                    var last = 0
                    while !isOver.value {
                        let before = recorded.value
                        let state = try #require(try await store.readState("demo"))
                        #expect(state.serial >= max(before, last), "earlier durable changes are visible")
                        #expect((state.highWater["nodes"] ?? 0) == state.serial)
                        #expect(state.machines.count == min(state.serial, 20))
                        last = state.serial
                        reads.change { $0 += 1 }
                        await Task.yield()
                    }
                }
            }
            defer { isOver.change { $0 = true } }
            var ordinal = 0
            while !isOver.value, ordinal < rounds || reads.value < 30 {
                ordinal += 1
                var entry = try Sample.machine(ordinal)
                // Cycle through twenty names to keep the document small.
                entry.definition.name = "demo-nodes-a-\(ordinal % 20 + 1)"
                try await session.record(.machineIntended(entry))
                recorded.change { [ordinal] in $0 = ordinal }
                if ordinal % 3 == 0 { try await session.checkpoint() }
            }
            isOver.change { $0 = true }
            try await group.waitForAll()
        }
        await session.release()
    }
}
