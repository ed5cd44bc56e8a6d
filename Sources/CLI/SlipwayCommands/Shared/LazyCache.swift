import Synchronization

/// Creates the value for each key on first use, and keeps it. A failure isn't cached.
final class LazyCache<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private let make: @Sendable (Key) throws -> Value
    private let created = Mutex<[Key: Value]>([:])

    init(make: @escaping @Sendable (Key) throws -> Value) { self.make = make }

    func value(for key: Key) throws -> Value {
        try created.withLock { created in
            if let known = created[key] { return known }
            let value = try make(key)
            created[key] = value
            return value
        }
    }

    var values: [Value] { created.withLock { Array($0.values) } }
}
