import AsyncHTTPClient
import ClusterModel
import HostFiles
import NIOCore
import NIOHTTP1

/// Downloads one file into the cache, over as many requests as needed. A retry resumes where the last attempt stopped if the server
/// supports ranges and the file hasn't changed. Otherwise it starts over.
struct Download {
    let requests: Requests
    let url: String
    /// The expected digest of the whole file. A download succeeds only if it matches.
    let digest: String
    /// The source of the digest, for errors.
    private let digestSource: String
    /// The headers for every request.
    private let headers: HTTPHeaders
    private let token: RegistryToken?
    let progress: @Sendable (AssetProgress.Kind, _ received: Int, _ total: Int?) -> Void

    private(set) var file: CacheFile
    /// The server's identifier for this version of the file: a strong ETag or its modification time.
    private var validator: String?
    private var total: Int?
    /// The size limit, ten times the largest upstream archive. Without one, a response of unknown length might never end.
    static let largest = 2 << 30
    private let largest: Int
    /// Whether part of the content came from an earlier request.
    private var isResumed = false

    init(
        _ url: String, _ digest: String, by digestSource: String = "its checksum file", into file: CacheFile, _ requests: Requests,
        headers: HTTPHeaders = [:], token: RegistryToken? = nil, largest: Int = Download.largest,
        progress: @escaping @Sendable (AssetProgress.Kind, _ received: Int, _ total: Int?) -> Void
    ) {
        self.url = url
        self.digest = digest
        self.digestSource = digestSource
        self.headers = headers
        self.token = token
        self.file = file
        self.requests = requests
        self.largest = largest
        self.progress = progress
    }

    /// Throws `RequestFailure` if the file can't be downloaded, or `.failed` if its digest doesn't match.
    mutating func run() async throws -> CacheFile {
        try await receive()
        if file.digest != digest, isResumed {
            // The parts may come from different versions of the file, so start over once.
            progress(.retrying("the resumed download does not match its checksum"), 0, total)
            try await clear()
            try await receive()
        }
        guard file.digest == digest else {
            throw SlipwayError(
                .failed, doing: "verifying the download",
                cause: "the SHA-256 of \(url) is \(file.digest), but \(digestSource) says \(digest)"
                    + (isPage ? "; the response was a web page, not a file" : ""),
                hint: "the source is damaged or being updated, or a proxy intercepted the request: try again later, "
                    + "or use another source")
        }
        progress(.finished, file.size, file.size)
        return file
    }

    /// Receives the whole file, whether or not its digest matches.
    private mutating func receive() async throws {
        var backoff = RetryBackoff()
        var best = (size: file.size, at: ContinuousClock.now)
        while file.size == 0 || file.digest != digest {
            do {
                return try await request()
            } catch {
                let failure = try RequestFailure.of(error, url: url)
                // A server that overstates the length drops the connection after the complete file.
                if file.size > 0, file.digest == digest { return }
                // Reset the retries only after real progress, or a few bytes per attempt would go on forever.
                if file.size > best.size, TransferRateMonitor.isEnough(file.size - best.size, in: best.at.duration(to: .now)) {
                    best = (file.size, .now)
                    backoff.reset()
                }
                if failure.retry == .transient { progress(.retrying(failure.cause), file.size, total) }
                try await backoff.wait(after: failure, requests.context)
            }
        }
    }

    private mutating func request() async throws {
        var headers = headers
        if file.size > 0 {
            headers.add(name: "range", value: "bytes=\(file.size)-")
            if let validator { headers.add(name: "if-range", value: validator) }
        }
        let response = try await requests.get(url, headers, token: token)
        switch response.status.code {
        case 206:
            let range = ContentRange(response.headers.first(name: "content-range") ?? "")
            guard let range, range.first == file.size, total == nil || range.total == nil || range.total == total,
                validator == nil || Self.validator(response) == validator
            else {
                try await clear()
                throw RequestFailure(url, "the file changed while it was downloaded", .transient)
            }
            isResumed = true
            total = range.total
        case 416:
            try await clear()
            throw RequestFailure(url, "the file is shorter than the part already downloaded", .transient)
        default:
            try await clear()
            total = response.headers.first(name: "content-length").flatMap { Int($0) }
            isPage = response.headers.first(name: "content-type")?.lowercased().hasPrefix("text/html") == true
        }
        validator = Self.validator(response)
        if let total { try await BlockingWork.run { [file] in try file.checkRoom(for: total - file.size) } }
        try await take(response.body)
    }

    private mutating func take(_ body: HTTPClientResponse.Body) async throws {
        let clock = ContinuousClock()
        var piece: [UInt8] = []
        var last = clock.now
        var pace = TransferRateMonitor(requests.slowTimeout)
        do {
            for try await part in body {
                piece += part.readableBytesView
                try pace.count(part.readableBytes, from: url)
                // Also flush periodically, so that a slow download is reported and saved.
                guard piece.count >= 1 << 20 || clock.now - last > .milliseconds(250) else { continue }
                try await append(piece)
                piece.removeAll(keepingCapacity: true)
                last = clock.now
            }
        } catch {
            // Keep the bytes that arrived before the failure.
            try await append(piece)
            throw error
        }
        try await append(piece)
    }

    private mutating func append(_ piece: [UInt8]) async throws {
        guard file.size + piece.count <= largest else {
            throw RequestFailure(url, "the download exceeds \(largest >> 20) MiB, the limit for node assets", .permanent)
        }
        file = try await BlockingWork.run { [file] in
            var file = file
            try file.append(piece)
            return file
        }
        progress(.received, file.size, total)
    }

    private mutating func clear() async throws {
        validator = nil
        total = nil
        isResumed = false
        file = try await BlockingWork.run { [file] in
            var file = file
            try file.clear()
            return file
        }
    }

    /// Whether the response is an HTML page.
    private var isPage = false

    /// Returns the response's validator. A weak ETag is ignored, because it doesn't guarantee identical bytes.
    private static func validator(_ response: HTTPClientResponse) -> String? {
        if let tag = response.headers.first(name: "etag"), !tag.hasPrefix("W/") { return tag }
        return response.headers.first(name: "last-modified")
    }
}

/// A `Content-Range` header: `bytes FIRST-LAST/TOTAL`, where the total may be `*`.
struct ContentRange: Equatable {
    var first: Int
    /// The file's size, or nil if the server doesn't know it.
    var total: Int?

    init?(_ text: String) {
        let words = text.split(whereSeparator: { " -/".contains($0) })
        guard words.count == 4, words[0].lowercased() == "bytes", let first = Int(words[1]), let last = Int(words[2]), first <= last else {
            return nil
        }
        self.first = first
        total = Int(words[3])
    }
}
