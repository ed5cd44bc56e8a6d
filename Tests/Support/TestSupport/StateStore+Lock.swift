public import StateStore

extension StateStore {
    /// Takes the lock, passes the session to `body`, and releases the lock even if `body` throws.
    public func withLock<Result: Sendable>(
        _ cluster: String, as owner: LockInfo, timeout: Duration = .zero, waiting: @Sendable (LockInfo?) -> Void = { _ in },
        _ body: (any StateSession) async throws -> Result
    ) async throws -> Result {
        let session = try await lock(cluster, as: owner, timeout: timeout, waiting: waiting)
        return try await session.releasing { try await body(session) }
    }
}
