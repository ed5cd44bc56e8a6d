import Synchronization

/// The calls made to all fakes of one test, in order.
public final class CallLog: Sendable {
    private let entries = Mutex<[String]>([])

    public init() {}

    public func add(_ entry: String) { entries.withLock { $0.append(entry) } }
    public func clear() { entries.withLock { $0 = [] } }
    public var all: [String] { entries.withLock { $0 } }

    /// Returns the entries that start with `prefix`.
    public func all(_ prefix: String) -> [String] { all.filter { $0.hasPrefix(prefix) } }
}

/// The error that a fake throws for a call that the test didn't stub.
public struct UnexpectedCall: Error, CustomStringConvertible {
    public var description: String

    public init(_ what: String) { description = "unexpected call: \(what)" }
}
