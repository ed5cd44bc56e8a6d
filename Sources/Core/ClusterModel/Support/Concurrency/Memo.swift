import Synchronization

/// A cache for a slow, pure function that is often called with the same arguments. It is emptied when full. Don't use it for secrets.
public final class Memo<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private let limit: Int
    private let known = Mutex<[Key: Value]>([:])

    /// - Parameter limit: the maximum number of cached results.
    public init(limit: Int) { self.limit = limit }

    /// Returns the cached value, or computes it. Errors aren't cached. Concurrent callers don't wait, and may each compute the value.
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
