import HostFiles

/// A host-wide lock that serializes tests that create machines or compare the host before and after, across processes.
public enum HostLock {
    /// Runs `body` while holding the lock. Waits for the lock without blocking a thread.
    public static func with<Result>(isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> Result) async throws -> Result
    {
        let folder = try Descriptor(reading: "/var/tmp")
        while try !folder.tryLock() { try await Task.sleep(for: .milliseconds(100)) }
        defer { folder.unlock() }
        return try await body()
    }
}
