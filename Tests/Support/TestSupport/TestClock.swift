public import ClusterModel
public import Foundation
import Synchronization

/// A clock that only advances when a task sleeps on it, so that tests never wait.
public final class TestClock: Sendable {
    private let current: Mutex<Date>
    private let drawn = Mutex(0)
    private let isSlow = Mutex(false)

    public init(start: Date = Date(timeIntervalSince1970: 1_800_000_000)) { current = Mutex(start) }

    public var now: Date { current.withLock { $0 } }

    /// Makes each sleep take a moment. A step that polls for another one could otherwise use up its timeout before a busy computer has
    /// run that one.
    public func slowDown() { isSlow.withLock { $0 = true } }

    /// A run context that uses this clock. Its random values come from a counter.
    public var context: RunContext {
        RunContext(
            now: { self.now },
            sleep: { duration in
                try Task.checkCancellation()
                self.current.withLock { $0 = $0.addingTimeInterval(duration / .seconds(1)) }
                if self.isSlow.withLock({ $0 }) { try await Task.sleep(for: .milliseconds(20)) }
                await Task.yield()
            },
            randomHex: { count in
                let digits = String(
                    self.drawn.withLock { drawn in
                        drawn += 1
                        return drawn
                    }, radix: 16)
                return String(repeating: "0", count: max(0, count - digits.count)) + digits.suffix(count)
            })
    }
}
