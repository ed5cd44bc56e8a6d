import ClusterModel
import Foundation
import HostFiles

/// A minimal OCI distribution API client that pulls public images anonymously.
struct Registry {
    /// The registry's URL, without a trailing slash.
    let url: String
    private let downloads: Downloads
    private let token = RegistryToken()

    init(url: String, _ downloads: Downloads) {
        self.url = url
        self.downloads = downloads
    }

    /// The size limit for manifests and configurations, which are held in memory. Layers have the limit of other downloads.
    private static let limit = 64 << 20

    private static let indexes = ["application/vnd.oci.image.index.v1+json", "application/vnd.docker.distribution.manifest.list.v2+json"]
    private static let manifests = ["application/vnd.oci.image.manifest.v1+json", "application/vnd.docker.distribution.manifest.v2+json"]

    /// Returns the image as an archive named `name`. Everything but the tag's manifest is addressed by digest and may come from the cache.
    /// Throws `RequestFailure` if a request fails, or `.failed` for invalid content.
    func archive(of repository: String, tag: String, _ architecture: Architecture, named name: String) async throws -> [ArchivePart] {
        let base = "\(url)/v2/\(repository)"
        let top = try await document(Document.self, "\(base)/manifests/\(tag)", accept: Self.indexes + Self.manifests)
        let manifest: Document
        if let all = top.manifests {
            let mine = all.first { $0.platform?.os == "linux" && $0.platform?.architecture == architecture.rawValue }
            guard let mine else { throw refusal("\(base)/manifests/\(tag) has no image for linux/\(architecture.rawValue)") }
            let bytes = try await checked(mine.digest, "\(base)/manifests/\(mine.digest)", accept: Self.manifests)
            manifest = try decode(Document.self, bytes, "\(base)/manifests/\(mine.digest)")
        } else {
            manifest = top
        }
        guard let config = manifest.config, let layers = manifest.layers, !layers.isEmpty else {
            throw refusal("\(base)/manifests/\(tag) is not an image manifest")
        }
        let configBytes = try await checked(config.digest, "\(base)/blobs/\(config.digest)")
        var parts: [(name: String, content: ArchivePart)] = []
        for layer in layers {
            let file = try await download(layer.digest, "\(base)/blobs/\(layer.digest)", largest: Download.largest)
            parts.append(("\(hex(layer.digest))/layer.tar", .file(file)))
        }
        return try ImageArchive.archive(name: name, config: ("\(hex(config.digest)).json", configBytes), layers: parts)
    }

    /// A manifest or a manifest list. Each uses only some of these fields.
    private struct Document: Decodable {
        var manifests: [Entry]?
        var config: Entry?
        var layers: [Entry]?
    }

    private struct Entry: Decodable {
        struct Platform: Decodable {
            var architecture: String
            var os: String
        }

        var digest: String
        var platform: Platform?
    }

    private func document<Value: Decodable>(_ type: Value.Type, _ url: String, accept: [String]) async throws -> Value {
        try decode(type, await downloads.requests.bytes(url, accept: accept, token: token, limit: Self.limit), url)
    }

    private func decode<Value: Decodable>(_ type: Value.Type, _ bytes: [UInt8], _ url: String) throws -> Value {
        do {
            return try JSONDecoder().decode(type, from: Data(bytes))
        } catch {
            throw refusal(
                "\(url) is not a valid image document: \(ChecksumText.beginning(String(decoding: bytes.prefix(400), as: UTF8.self)))")
        }
    }

    private func checked(_ digest: String, _ url: String, accept: [String] = []) async throws -> [UInt8] {
        let file = try await download(digest, url, accept: accept, largest: Self.limit)
        return try await BlockingWork.run { try Descriptor(reading: file.path).readAll(limit: .document) }
    }

    private func download(_ digest: String, _ url: String, accept: [String] = [], largest: Int) async throws -> AssetFile {
        guard digest.hasPrefix("sha256:"), let sum = SHA256Text.parse(hex(digest)) else {
            throw refusal("\(digest) is not a valid SHA-256 digest")
        }
        return try await downloads.file(
            sum, at: downloads.cache.imagePart(sum), from: url, by: "the image's manifest", headers: Requests.headers(accept), token: token,
            largest: largest)
    }

    private func hex(_ digest: String) -> String { String(digest.dropFirst("sha256:".count)) }

    private func refusal(_ cause: String) -> SlipwayError {
        SlipwayError(
            .failed, doing: "reading an image", cause: cause, hint: "the registry is damaged or is being changed: try again later")
    }
}
