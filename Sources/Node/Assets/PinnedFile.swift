public import ClusterModel
import HostFiles
import ProxiedHTTP

/// A remote file that is pinned by its digest: `URL#sha256=DIGEST`.
public enum PinnedFile {
    private static let mark = "#sha256="

    /// - Parameter limit: The maximum size in bytes.
    /// - Throws: `.usage` if the address has no digest, `.unreachable` if the download fails, or `.failed` if the digest doesn't match.
    public static func bytes(
        _ address: String, limit: Int, environment: [String: String], context: RunContext = .live
    ) async throws -> [UInt8] {
        let end = address.firstRange(of: mark)
        let url = String(address[..<(end?.lowerBound ?? address.endIndex)])
        let doing = "reading \(url)"
        guard let end, let digest = SHA256Text.parse(String(address[end.upperBound...])) else {
            throw SlipwayError(
                .usage, doing: doing, cause: "the URL needs a digest, because the file behind it could change",
                hint: "review the file, then use \(url)\(mark)DIGEST; to get the digest: \(command: "curl -fsSL \(url)") | sha256sum")
        }
        let cache = AssetCache(root: AssetCache.defaultRoot(environment: environment))
        let kept = try? await BlockingWork.run { try Descriptor(reading: cache.download(digest)).read(upTo: limit) }
        if let kept, SHA256Text.of(kept) == digest { return kept }
        let requests = Requests(context: context, proxies: try ProxySettings(environment))
        let result: Result<[UInt8], any Error>
        do {
            result = .success(try await requests.bytes(url, limit: limit))
        } catch let failure as RequestFailure {
            result = .failure(failure.error(doing: doing, hint: "download it on a host that can reach it, and specify the local file"))
        } catch {
            result = .failure(error)
        }
        await requests.close()
        let bytes = try result.get()
        let there = SHA256Text.of(bytes)
        guard there == digest else {
            throw SlipwayError(
                .failed, doing: doing, cause: "the file does not match the pinned digest: its digest is \(there)",
                hint: "review what changed, then update the digest")
        }
        // Caching is optional. Without write access, the file is downloaded every time.
        _ = try? await cache.keep(bytes, digest, at: cache.download(digest))
        return bytes
    }
}
