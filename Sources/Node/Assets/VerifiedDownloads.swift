import ClusterModel
import HostFiles

/// Remembers which cached file an official download has produced. Releases don't change, so no server has to be asked about it again.
///
/// A digest counts only while its file is in the cache. It therefore can't make a later download fail.
struct VerifiedDownloads: Sendable {
    let cache: AssetCache

    /// - Parameter path: Returns the cache's path for a digest.
    func file(for key: String, at path: (String) -> String) async throws -> AssetFile? {
        guard let digest = try await BlockingWork.run({ record(key).read().flatMap(SHA256Text.parse) }) else { return nil }
        // A download reports a cache that can't be read.
        return try? await cache.intact(digest, at: path(digest))
    }

    func remember(_ file: AssetFile, for key: String) async throws {
        try await BlockingWork.run { record(key).write(file.sha256) }
    }

    private func record(_ key: String) -> CacheRecord { CacheRecord(key, in: "\(cache.root)/verified") }
}
