import ClusterModel
import NIOHTTP1

/// Downloads missing files into the cache, a few at a time.
struct Downloads: Sendable {
    let cache: AssetCache
    let requests: Requests
    private let queue = WorkQueue(width: Downloads.atOnce)

    static let atOnce = 4

    init(_ cache: AssetCache, _ requests: Requests) {
        self.cache = cache
        self.requests = requests
    }

    /// Returns the cached file at `path`, downloading it from `url` only if it is missing.
    /// - Parameters:
    ///   - digestSource: The source of the digest, for errors.
    ///   - largest: The maximum size in bytes.
    func file(
        _ digest: String, at path: String, from url: String, by digestSource: String = "its checksum file", headers: HTTPHeaders = [:],
        token: RegistryToken? = nil, largest: Int,
        progress: @escaping @Sendable (AssetProgress.Kind, _ received: Int, _ total: Int?) -> Void = { _, _, _ in }
    ) async throws -> AssetFile {
        try await cache.store(digest, at: path, waiting: requests.context) { begun in
            try await queue.runUnlessCancelled {
                var download = Download(
                    url, digest, by: digestSource, into: begun, requests, headers: headers, token: token, largest: largest,
                    progress: progress)
                return try await download.run()
            }
        }
    }
}
