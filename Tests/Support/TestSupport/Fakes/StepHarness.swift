public import ClusterModel
import Synchronization

/// The harness for testing one step: an in-memory state, a clock that never waits, and a log that interleaves the driver's state changes
/// with its calls.
public final class StepHarness: Sendable {
    public let log: CallLog
    public let clock: TestClock
    private let current: Mutex<ClusterState>
    private let progressLines = Mutex<[String]>([])

    public init(_ state: ClusterState = Fixtures.state, log: CallLog = CallLog(), clock: TestClock = TestClock()) {
        current = Mutex(state)
        self.log = log
        self.clock = clock
    }

    public var state: ClusterState { current.withLock { $0 } }
    /// The progress lines that the driver reported.
    public var progress: [String] { progressLines.withLock { $0 } }

    public var context: StepContext {
        StepContext(
            run: clock.context, state: { self.state },
            record: { change in
                self.log.add("record \(change.label)")
                self.current.withLock { $0.apply(change) }
            },
            progress: { line in self.progressLines.withLock { $0.append(line) } })
    }
}
