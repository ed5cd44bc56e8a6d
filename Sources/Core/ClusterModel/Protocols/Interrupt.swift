import Synchronization

/// A request to stop that can be made from anywhere, once. The engine starts nothing new after it, what acts comes to its end,
/// and what only waits ends at once.
public final class Interrupt: Sendable {
    private struct State {
        var isRequested = false
        var lastWait = 0
        var waits: [Int: AsyncStream<Void>.Continuation] = [:]
    }

    private let state = Mutex(State())

    /// The one that waits in this task listen to. Nil where nobody can interrupt.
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

    /// Runs work that may be broken off anywhere, as a wait or a download: the request cancels it.
    /// - Throws: `CancellationError` after the request, whatever came of the work.
    public func cancelling<Value: Sendable>(_ work: @Sendable () async throws -> Value) async throws -> Value {
        let (news, end) = AsyncStream<Void>.makeStream()
        guard let wait = add(end) else { throw CancellationError() }
        defer { remove(wait) }
        // Not `async let`: before Swift 6.4, the runtime reads a child task after signaling its completion (swiftlang/swift#89883).
        // The parent here wakes up at that very moment, and could free the task first.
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

    /// Nil when the request was made already.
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
