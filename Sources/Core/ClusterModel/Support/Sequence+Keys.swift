extension Sequence {
    /// Keeps the first element with each key, in order.
    public func uniqued<Key: Hashable>(by key: (Element) -> Key) -> [Element] {
        var seen: Set<Key> = []
        return filter { seen.insert(key($0)).inserted }
    }

    /// Returns the first element with each key.
    public func keyed<Key: Hashable>(by key: (Element) -> Key) -> [Key: Element] { Dictionary(map { (key($0), $0) }) { first, _ in first } }

    public func uniqued() -> [Element] where Element: Hashable { uniqued { $0 } }
}
