import ClusterModel
import NIOHTTP1

/// What the cache lacks is downloaded into it, a few files at once.
struct Downloads: Sendable {
    let cache: AssetCache
    let requests: Requests
    private let semaphore = AsyncSemaphore(Downloads.atOnce)

    static let atOnce = 4

    init(_ cache: AssetCache, _ requests: Requests) {
        self.cache = cache
        self.requests = requests
    }

    /// The file of this digest at `path` in the cache. `url` is asked only where the cache does not have it.
    /// - Parameters:
    ///   - witness: what says the digest, for errors.
    ///   - largest: it may not have more bytes.
    func file(
        _ digest: String, at path: String, from url: String, by witness: String = "its checksum file", headers: HTTPHeaders = [:],
        largest: Int, progress: @escaping @Sendable (AssetProgress.Kind, _ received: Int, _ total: Int?) -> Void = { _, _, _ in }
    ) async throws -> AssetFile {
        try await cache.store(digest, at: path, waiting: requests.context) { begun in
            try await semaphore.with {
                var download = Download(
                    url, digest, by: witness, into: begun, requests, headers: headers, largest: largest, progress: progress)
                return try await download.run()
            }
        }
    }
}
