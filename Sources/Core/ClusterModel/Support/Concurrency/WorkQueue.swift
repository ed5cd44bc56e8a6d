/// Limits how many work items run at once. Each runs in its caller's task, in the order of arrival.
public actor WorkQueue {
    private var free: Int
    /// A waiter is resumed with true when it gets a slot, and with false when it is cancelled.
    private var waiting: [(id: Int, continuation: CheckedContinuation<Bool, Never>)] = []
    private var nextID = 0

    public init(width: Int = 1) { free = width }

    /// Runs the work even if the task is cancelled while it waits, so that cleanup and state writes aren't skipped.
    public func run(_ work: @Sendable () async throws -> Void) async rethrows {
        _ = await acquire(id: newID())
        defer { release() }
        try await work()
    }

    /// Runs the work, or throws `CancellationError` if the task is cancelled first.
    public func runUnlessCancelled<Value: Sendable>(_ work: @Sendable () async throws -> Value) async throws -> Value {
        try Task.checkCancellation()
        let id = newID()
        let isAcquired = await withTaskCancellationHandler {
            await acquire(id: id, isCancellable: true)
        } onCancel: {
            Task { await self.cancel(id) }
        }
        guard isAcquired else { throw CancellationError() }
        defer { release() }
        return try await work()
    }

    private func newID() -> Int {
        nextID += 1
        return nextID
    }

    private func acquire(id: Int, isCancellable: Bool = false) async -> Bool {
        // The cancellation handler may have run before there was a waiter to remove.
        if isCancellable, Task.isCancelled { return false }
        guard free == 0 else {
            free -= 1
            return true
        }
        return await withCheckedContinuation { waiting.append((id, $0)) }
    }

    private func cancel(_ id: Int) {
        guard let index = waiting.firstIndex(where: { $0.id == id }) else { return }
        waiting.remove(at: index).continuation.resume(returning: false)
    }

    private func release() {
        if waiting.isEmpty { free += 1 } else { waiting.removeFirst().continuation.resume(returning: true) }
    }
}
