import ClusterModel

/// Runs read-only work, and cancels it after `limit` or on an interrupt.
///
/// Uses the real clock, because a simulated one would reach the limit immediately.
package func withTimeLimit<Value: Sendable>(
    _ limit: Duration, doing: String, _ work: @escaping @Sendable () async throws -> Value
) async throws -> Value {
    try await RunContext.waiting {
        try await withThrowingTaskGroup(of: Value?.self) { group in
            defer { group.cancelAll() }
            group.addTask { try await work() }
            group.addTask {
                try await Task.sleep(for: limit)
                return nil
            }
            guard let first = try await group.next(), let value = first else {
                throw SlipwayError(.unreachable, doing: doing, cause: "timed out after \(limit)")
            }
            return value
        }
    }
}
