import Glibc
import Synchronization

/// Named points at which a run can be killed, before and after every simulator change and every store write. One of them can be chosen as
/// the point of failure.
public final class Failpoints: Sendable {
    /// The way in which a run is interrupted.
    public enum End: Sendable {
        /// Throw an error. No later call reaches the simulator or the store.
        case error
        /// Kill this process with SIGKILL.
        case kill
        /// Suspend this process with SIGSTOP. It continues after SIGCONT.
        case stop
    }

    /// The 1-based number of the failpoint that triggers, or nil for an uninterrupted run.
    private let last: Int?
    private let end: End
    private let record: (@Sendable (String) -> Void)?
    private let passed = Mutex<(names: [String], isDead: Bool)>(([], false))

    /// - Parameter record: Called with each failpoint's name before it can trigger.
    public init(last: Int? = nil, end: End = .error, record: (@Sendable (String) -> Void)? = nil) {
        self.last = last
        self.end = end
        self.record = record
    }

    /// The names of the failpoints passed so far, in order.
    public var names: [String] { passed.withLock { $0.names } }
    public var isDead: Bool { passed.withLock { $0.isDead } }

    /// - Throws: `Killed` at the chosen failpoint and at every later one.
    public func pass(_ name: String) throws {
        try passed.withLock { passed in
            if passed.isDead { throw Killed() }
            passed.names.append(name)
            record?(name)
            guard passed.names.count == last else { return }
            if end == .kill { kill(getpid(), SIGKILL) }
            if end == .stop {
                // Signal this thread so that it stops at once. A signal to the process might reach another thread first.
                raise(SIGSTOP)
                return
            }
            passed.isDead = true
            throw Killed()
        }
    }

    /// Throws `Killed` if the run has been killed.
    public func checkAlive() throws { if isDead { throw Killed() } }
}

/// The error that simulates killing a run.
public struct Killed: Error, CustomStringConvertible {
    public init() {}
    public var description: String { "the run was killed" }
}
