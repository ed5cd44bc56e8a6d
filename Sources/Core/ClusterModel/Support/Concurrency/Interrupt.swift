import Synchronization

/// A one-time request to stop, which any task can make. After it the engine starts no new steps. Work that changes something runs to
/// completion, and work that only waits is cancelled.
public final class Interrupt: Sendable {
    private struct State {
        var isRequested = false
        var lastWait = 0
        var waits: [Int: AsyncStream<Void>.Continuation] = [:]
    }

    private let state = Mutex(State())

    /// The interrupt that waits in the current task respond to. Nil if the task can't be interrupted.
    @TaskLocal public static var current: Interrupt?

    public init() {}

    public var isRequested: Bool { state.withLock { $0.isRequested } }

    public func request() {
        let waits = state.withLock { state in
            state.isRequested = true
            defer { state.waits = [:] }
            return state.waits.values
        }
        for wait in waits { wait.finish() }
    }

    /// Returns when the request is made, or when the waiting task is cancelled.
    public func wait() async {
        let (request, end) = AsyncStream<Void>.makeStream()
        guard let wait = add(end) else { return }
        defer { remove(wait) }
        for await _ in request {}
    }

    /// Runs work that is safe to cancel at any point, such as a wait or a download, and cancels it on an interrupt.
    /// - Throws: `CancellationError` after an interrupt, regardless of the work's result.
    public func cancelling<Value: Sendable>(_ work: @Sendable () async throws -> Value) async throws -> Value {
        let (news, end) = AsyncStream<Void>.makeStream()
        guard let wait = add(end) else { throw CancellationError() }
        defer { remove(wait) }
        return try await withoutActuallyEscaping(work) { work in
            try await withThrowingTaskGroup(of: Value.self) { group in
                group.addTask {
                    defer { end.finish() }
                    return try await work()
                }
                for await _ in news {}
                // Throwing cancels the work and waits for it to end.
                guard !isRequested, let value = try await group.next() else { throw CancellationError() }
                return value
            }
        }
    }

    /// Registers a waiter and returns its id, or nil if the interrupt was already requested.
    private func add(_ wait: AsyncStream<Void>.Continuation) -> Int? {
        state.withLock { state in
            guard !state.isRequested else { return nil }
            state.lastWait += 1
            state.waits[state.lastWait] = wait
            return state.lastWait
        }
    }

    private func remove(_ wait: Int) { state.withLock { _ = $0.waits.removeValue(forKey: wait) } }
}
