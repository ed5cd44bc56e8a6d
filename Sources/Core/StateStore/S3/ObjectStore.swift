import AWSAPI
import ClusterModel

/// The S3 operations that the store uses. Tests substitute an implementation that injects faults.
protocol ObjectStore: Sendable {
    func get(_ key: String) async throws -> S3Object?
    /// Returns up to `count` bytes from `offset`.
    func get(_ key: String, from offset: Int, count: Int) async throws -> [UInt8]?
    func head(_ key: String) async throws -> S3Object?
    func put(_ key: String, _ bytes: [UInt8], if condition: S3Condition) async throws -> S3Put
    func delete(_ keys: [String]) async throws
    func list(_ prefix: String, delimiter: String?) async throws -> S3Listing
}

/// A bucket that is opened on first use, so that creating a store does no I/O and doesn't even read the AWS settings.
actor LazyBucket: ObjectStore {
    private let name: String
    private let environment: [String: String]
    private let context: RunContext
    private var opened: S3Bucket?

    init(_ name: String, environment: [String: String], context: RunContext) {
        self.name = name
        self.environment = environment
        self.context = context
    }

    private func bucket() throws -> S3Bucket {
        if let opened { return opened }
        let bucket = try S3Bucket(name, settings: AWSSettings(environment), context: context)
        opened = bucket
        return bucket
    }

    func get(_ key: String) async throws -> S3Object? { try await bucket().get(key) }
    func get(_ key: String, from offset: Int, count: Int) async throws -> [UInt8]? {
        try await bucket().get(key, from: offset, count: count)
    }
    func head(_ key: String) async throws -> S3Object? { try await bucket().head(key) }
    func put(_ key: String, _ bytes: [UInt8], if condition: S3Condition) async throws -> S3Put {
        try await bucket().put(key, bytes, if: condition)
    }
    func delete(_ keys: [String]) async throws { try await bucket().delete(keys) }
    func list(_ prefix: String, delimiter: String?) async throws -> S3Listing {
        try await bucket().list(prefix, delimiter: delimiter)
    }
}

extension ObjectStore {
    /// Conditionally writes bytes that are unique to this write. If the condition fails, it reads the object back, because an earlier
    /// attempt may have succeeded without a response.
    /// - Returns: The object's ETag, or nil if the condition failed.
    func putUnique(_ key: String, _ bytes: [UInt8], if condition: S3Condition) async throws -> String? {
        switch try await put(key, bytes, if: condition) {
        case .stored(let etag): return etag
        case .conditionFailed:
            guard let found = try await get(key) else { return nil }
            if found.bytes == bytes { return found.etag }
            // Some services send ETags in quotes and accept them only without.
            guard case .matches(let etag) = condition, etag == found.etag, etag.hasPrefix("\"") else { return nil }
            return try await putUnique(key, bytes, if: .matches(etag: etag.filter { $0 != "\"" }))
        }
    }

    /// Gets several objects concurrently. The results are in the order of `keys`, with nil for missing objects.
    func get(_ keys: [String]) async throws -> [S3Object?] { try await keys.concurrentMap { try await get($0) } }
}
