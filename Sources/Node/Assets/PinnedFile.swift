public import ClusterModel
import HostFiles
import ProxiedHTTP

/// A file on the web that cannot become another one: `URL#sha256=DIGEST`.
public enum PinnedFile {
    private static let mark = "#sha256="

    /// - Parameter limit: how many bytes it may have.
    /// - Throws: `.usage` for an address without a digest, `.unreachable`, `.failed` for another file than the one that is meant.
    public static func bytes(
        _ address: String, limit: Int, environment: [String: String], context: RunContext = .live
    ) async throws -> [UInt8] {
        let end = address.firstRange(of: mark)
        let url = String(address[..<(end?.lowerBound ?? address.endIndex)])
        let doing = "reading \(url)"
        guard let end, let digest = SHA256Text.parse(String(address[end.upperBound...])) else {
            throw SlipwayError(
                .usage, doing: doing, cause: "an address needs the digest of the file: another one may be there tomorrow",
                hint: "look at the file, and write \(url)\(mark)DIGEST; the digest: curl -fsSL \(url) | sha256sum")
        }
        let cache = AssetCache(root: AssetCache.defaultRoot(environment: environment))
        let kept = try? await BlockingWork.run { try Descriptor(reading: cache.download(digest)).readAll(limit: limit) }
        if let kept, SHA256Text.of(kept) == digest { return kept }
        let requests = Requests(context: context, proxies: try ProxySettings(environment))
        let result: Result<[UInt8], any Error>
        do {
            result = .success(try await requests.bytes(url, limit: limit))
        } catch let failure as RequestFailure {
            result = .failure(failure.error(doing: doing, hint: "download it where it can be reached, and name the file"))
        } catch {
            result = .failure(error)
        }
        await requests.close()
        let bytes = try result.get()
        let there = SHA256Text.of(bytes)
        guard there == digest else {
            throw SlipwayError(
                .failed, doing: doing, cause: "the file there is another one: its digest is \(there)",
                hint: "look at what has changed; then write its digest")
        }
        // Who may not write there reads the file from the web each time.
        _ = try? await cache.keep(bytes, digest, at: cache.download(digest))
        return bytes
    }
}
