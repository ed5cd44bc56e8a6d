extension Sequence where Element: Sendable {
    /// Maps the elements concurrently, at most `atOnce` at a time so as not to overload the remote side. The results keep their order.
    public func concurrentMap<Result: Sendable>(
        atOnce: Int = 16, _ work: @escaping @Sendable (Element) async throws -> Result
    ) async throws -> [Result] {
        var waiting = Array(enumerated())[...]
        return try await withThrowingTaskGroup(of: (Int, Result).self) { group in
            var results: [Int: Result] = [:]
            func begin() {
                guard let (index, element) = waiting.popFirst() else { return }
                group.addTask { (index, try await work(element)) }
            }
            for _ in 0..<atOnce { begin() }
            while let (index, result) = try await group.next() {
                results[index] = result
                begin()
            }
            return results.sorted { $0.key < $1.key }.map(\.value)
        }
    }

    /// Runs the work for all elements at once. The first error cancels the rest.
    public func concurrentForEach(_ work: @escaping @Sendable (Element) async throws -> Void) async throws {
        let elements = Array(self)
        _ = try await elements.concurrentMap(atOnce: elements.count, work)
    }
}
