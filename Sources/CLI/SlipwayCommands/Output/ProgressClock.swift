import ClusterModel
import Foundation
import Synchronization

/// Measures the time since a command began, for its progress lines. The events' own times would jump back, because each plan of a command
/// counts from zero, and the providers' messages count from the command's start.
final class ProgressClock: Sendable {
    private let run: RunContext
    private let start: Date
    private let latest = Mutex(0.0)

    init(_ run: RunContext) {
        self.run = run
        start = run.now()
    }

    /// Calls `body` with the elapsed seconds, which never decrease, even if the system's clock is set back. Callers take turns, so lines
    /// that `body` prints appear in the order of their times.
    func stamp<Value: Sendable>(_ body: (Double) -> Value) -> Value {
        latest.withLock { latest in
            latest = max(latest, run.now().timeIntervalSince(start))
            return body(latest)
        }
    }
}
