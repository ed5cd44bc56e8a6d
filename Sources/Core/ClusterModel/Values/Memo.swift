import Synchronization

/// The results of a pure function that is slow and often asked the same. It forgets all of them when it is full. Not for secrets.
public final class Memo<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private let limit: Int
    private let known = Mutex<[Key: Value]>([:])

    /// - Parameter limit: how many results it holds at most.
    public init(limit: Int) { self.limit = limit }

    /// Errors are not remembered. Callers that come at once may each work the value out: none waits for another.
    public func value(for key: Key, _ compute: () throws -> Value) rethrows -> Value {
        if let value = known.withLock({ $0[key] }) { return value }
        let value = try compute()
        known.withLock { known in
            if known.count >= limit { known.removeAll() }
            known[key] = value
        }
        return value
    }
}
