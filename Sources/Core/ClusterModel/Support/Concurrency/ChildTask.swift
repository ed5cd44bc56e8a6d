import Synchronization

/// Runs `body`, which can start child tasks and await their results. Tasks that are still running when it ends are cancelled and awaited.
///
/// Slipway uses this instead of `async let`. Before Swift 6.4, the runtime reads such a task after signaling its completion, by which time
/// the parent may have freed it (swiftlang/swift#89883). The tasks of a group are reference counted, so they aren't affected.
public func withChildTasks<Value, Failure>(
    isolation: isolated (any Actor)? = #isolation, _ body: (inout TaskGroup<Void>) async throws(Failure) -> Value
) async throws(Failure) -> Value {
    try await withTaskGroup(of: Void.self, returning: Result<Value, Failure>.self) { tasks in
        defer { tasks.cancelAll() }
        do throws(Failure) { return .success(try await body(&tasks)) } catch { return .failure(error) }
    }.get()
}

extension TaskGroup<Void> {
    /// Starts `work` as a child task. Its error doesn't affect other tasks until its value is awaited.
    public mutating func start<Value, Failure>(
        _ work: @escaping @Sendable () async throws(Failure) -> Value
    ) -> ChildTask<Value, Failure> {
        let child = ChildTask<Value, Failure>()
        addTask {
            do throws(Failure) { child.finish(.success(try await work())) } catch { child.finish(.failure(error)) }
        }
        return child
    }
}

/// The eventual result of a task that was started in `withChildTasks`.
public final class ChildTask<Value: Sendable, Failure: Error>: Sendable {
    private struct State {
        var result: Result<Value, Failure>?
        var waiters: [CheckedContinuation<Result<Value, Failure>, Never>] = []
    }

    private let state = Mutex(State())

    /// Waits for the task to end. Cancelling the parent cancels the task, but doesn't end this wait early.
    public var result: Result<Value, Failure> {
        get async {
            await withCheckedContinuation { waiter in
                let result = state.withLock { state in
                    if state.result == nil { state.waiters.append(waiter) }
                    return state.result
                }
                if let result { waiter.resume(returning: result) }
            }
        }
    }

    fileprivate func finish(_ result: Result<Value, Failure>) {
        let waiters = state.withLock { state in
            defer { state = State(result: result) }
            return state.waiters
        }
        for waiter in waiters { waiter.resume(returning: result) }
    }
}

// Two properties, because Swift 6.3 crashes on a call of a getter that is declared `throws(Failure)`.
extension ChildTask where Failure == Never {
    public var value: Value { get async { await result.get() } }
}

extension ChildTask where Failure == any Error {
    public var value: Value { get async throws { try await result.get() } }
}
