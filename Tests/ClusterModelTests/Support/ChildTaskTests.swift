import ClusterModel
import Synchronization
import Testing

@Suite struct ChildTaskTests {
    private struct Failure: Error, Equatable {
        var name: String
    }

    @Test func tasksRunConcurrently() async {
        let (numbers, sender) = AsyncStream<Int>.makeStream()
        let sum = await withChildTasks { tasks in
            let received = tasks.start { await numbers.first { _ in true } ?? 0 }
            let sent = tasks.start {
                sender.yield(1)
                return 2
            }
            return await received.value + sent.value + sent.value
        }
        #expect(sum == 5)
    }

    @Test func errorsSurfaceInTheOrderOfAwaiting() async {
        await #expect(throws: Failure(name: "second")) {
            try await withChildTasks { tasks in
                let first = tasks.start { throw Failure(name: "first") }
                let second = tasks.start {
                    _ = try? await first.value
                    throw Failure(name: "second")
                }
                try await second.value
                try await first.value
            }
        }
    }

    @Test(arguments: [false, true]) func unfinishedTasksAreCancelledAndAwaited(throwing: Bool) async {
        let (never, sender) = AsyncStream<Void>.makeStream()
        let wasCancelled = Mutex(false)
        try? await withChildTasks { tasks in
            _ = tasks.start {
                for await _ in never {}
                wasCancelled.withLock { $0 = Task.isCancelled }
            }
            if throwing { throw Failure(name: "body") }
        }
        #expect(wasCancelled.withLock { $0 })
        sender.finish()
    }
}
