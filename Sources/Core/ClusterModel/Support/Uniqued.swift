extension Sequence {
    /// Keeps the first element with each key, in order.
    public func uniqued<Key: Hashable>(by key: (Element) -> Key) -> [Element] {
        var seen: Set<Key> = []
        return filter { seen.insert(key($0)).inserted }
    }

    public func uniqued() -> [Element] where Element: Hashable { uniqued { $0 } }
}
