import HostFiles

/// One test at a time, over all processes of the host, among those that make machines or compare the host before and after.
public enum HostLock {
    /// Waits, without blocking a thread, until no other test holds the host; holds it while the body runs.
    public static func with<Result>(isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> Result) async throws -> Result
    {
        let folder = try Descriptor(reading: "/var/tmp")
        while try !folder.tryLock() { try await Task.sleep(for: .milliseconds(100)) }
        defer { folder.unlock() }
        return try await body()
    }
}
