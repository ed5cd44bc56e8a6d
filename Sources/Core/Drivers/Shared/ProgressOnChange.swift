import ClusterModel
import Synchronization

/// Reports a progress line only if it differs from the previous one, so that polling doesn't repeat it.
package final class ProgressOnChange: Sendable {
    private let line = Mutex<String?>(nil)
    private let sink: @Sendable (String) -> Void

    /// The most recent line, if any.
    var last: String? { line.withLock { $0 } }

    package init(_ sink: @escaping @Sendable (String) -> Void) { self.sink = sink }

    package func report(_ line: String) {
        let isNew = self.line.withLock { last in
            defer { last = line }
            return last != line
        }
        if isNew { sink(line) }
    }
}

extension StepContext {
    /// Polls like `RunContext.poll`. A transient error doesn't end the wait, and becomes a progress line.
    /// - Parameter lines: for a caller that reports more lines, or reads the last one.
    func poll<Value: Sendable>(
        every interval: Duration, for timeout: Duration, acts: Bool = false, lines: ProgressOnChange? = nil,
        _ condition: @Sendable (ProgressOnChange) async throws -> Value?
    ) async throws -> Value? {
        let lines = lines ?? ProgressOnChange(progress)
        return try await run.poll(every: interval, for: timeout, acts: acts, onTransientError: { lines.report($0.cause) }) {
            try await condition(lines)
        }
    }

    /// Polls until nothing is pending, and returns false if the timeout expires first.
    /// - Parameter pending: returns the progress line that says what the step still waits for, or nil.
    func pollUntilDone(
        every interval: Duration, for timeout: Duration, lines: ProgressOnChange? = nil, _ pending: @Sendable () async throws -> String?
    ) async throws -> Bool {
        let isDone = try await poll(every: interval, for: timeout, lines: lines) { lines -> Bool? in
            guard let line = try await pending() else { return true }
            lines.report(line)
            return nil
        }
        return isDone == true
    }
}
