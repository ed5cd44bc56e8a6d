import Dispatch
import Synchronization

/// Runs blocking calls on dedicated threads, because the cooperative pool has only one thread per core.
///
/// Only a serial queue gets its own thread. On Linux, concurrent queues (global or not) share the pool that Swift tasks run on, so one
/// blocked call per core stalls the program.
public enum BlockingWork {
    public static func run<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value {
        try await withCheckedThrowingContinuation { continuation in
            DispatchQueue(label: "slipway.blocking").async { continuation.resume(with: Result { try body() }) }
        }
    }
}

extension BlockingWork {
    /// Blocks until the asynchronous `body` finishes. Never call this from a thread that runs tasks.
    public static func wait<Value: Sendable>(for body: @escaping @Sendable () async throws -> Value) throws -> Value {
        let outcome = Outcome<Value>()
        let done = DispatchSemaphore(value: 0)
        Task.detached {
            do { outcome.set(.success(try await body())) } catch { outcome.set(.failure(error)) }
            done.signal()
        }
        while true {
            done.wait()
            if let result = outcome.result { return try result.get() }
        }
    }

    private final class Outcome<Value: Sendable>: Sendable {
        private let mutex = Mutex<Result<Value, any Error>?>(nil)

        var result: Result<Value, any Error>? { mutex.withLock { $0 } }
        func set(_ result: Result<Value, any Error>) { mutex.withLock { $0 = result } }
    }
}

/// Runs an actor on its own serial queue, so that the actor may block.
public final class QueueExecutor: SerialExecutor {
    private let queue: DispatchQueue

    public init(label: String) { queue = DispatchQueue(label: label) }

    public func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        queue.async { [self] in job.runSynchronously(on: asUnownedSerialExecutor()) }
    }

    public func asUnownedSerialExecutor() -> UnownedSerialExecutor { UnownedSerialExecutor(ordinary: self) }
}
