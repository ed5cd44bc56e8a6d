public import ClusterModel
import Crypto
import Foundation

/// A minimal S3 client for one bucket.
public final class S3Bucket: Sendable {
    public let name: String
    private let client: AWSClient
    /// `/BUCKET` for path-style addressing, or empty if the host name includes the bucket.
    private let root: String
    /// Timeout for a single attempt of a request.
    private let timeout: Duration

    /// Default timeout for a single attempt of a request.
    public static let timeout = Duration.seconds(20)
    private static let maxKeysPerDelete = 1000
    /// The largest payload that any connection transfers within the normal timeout.
    private static let smallSize = 1 << 20

    /// - Throws: `.usage` if the settings are invalid, for example if no region is set.
    public convenience init(
        _ name: String, settings: AWSSettings, context: RunContext = .live, timeout: Duration = S3Bucket.timeout
    ) throws {
        try self.init(name, settings: settings, transport: settings.transport(), context: context, timeout: timeout)
    }

    init(
        _ name: String, settings: AWSSettings, transport: any AWSTransport, context: RunContext = .live,
        timeout: Duration = S3Bucket.timeout, retry: StandardRetry = StandardRetry()
    ) throws {
        let address = try S3Address(bucket: name, settings: settings)
        self.name = name
        self.timeout = timeout
        root = address.root
        client = try AWSClient(
            endpoint: address.endpoint, region: address.region, service: "s3", pathStyle: .exact, sendsDigest: true,
            chain: CredentialChain(settings, transport: transport, context: context), transport: transport, retry: retry,
            attempts: settings.attempts(), mode: settings.retryMode(), context: context)
    }

    /// The bucket's URL.
    public var address: String { client.server + root }

    /// - Parameter size: the request or response size. Large transfers get extra time to allow for slow connections.
    private func request(_ method: String, _ key: String, size: Int = 0) -> AWSRequest {
        AWSRequest(
            method: method, path: "\(root)/\(key)", timeout: size > Self.smallSize ? timeout + TransferTimeout.time(for: size) : timeout)
    }

    private func wrappingErrors<Value>(_ doing: String, _ work: () async throws -> Value) async throws -> Value {
        do {
            return try await work()
        } catch let error as AWSError {
            throw error.error(doing: doing)
        } catch let failure as TransportFailure {
            throw SlipwayError(
                .unreachable, doing: doing, cause: "\(client.server): \(failure)", hint: "check the endpoint and the network connection",
                retry: .transient)
        }
    }

    // MARK: Objects

    /// Returns the object, or nil if it doesn't exist.
    public func get(_ key: String) async throws -> S3Object? {
        try await wrappingErrors("reading \(key) from bucket \(name)") {
            do {
                let answer = try await client.send(request("GET", key))
                return Self.object(answer)
            } catch let error as AWSError where error.isMissingObject {
                return nil
            }
        }
    }

    /// Returns up to `count` bytes of the object starting at `offset`, or nil if the object doesn't exist.
    public func get(_ key: String, from offset: Int, count: Int) async throws -> [UInt8]? {
        var request = request("GET", key, size: count)
        request.headers.append(("range", "bytes=\(offset)-\(offset + count - 1)"))
        return try await wrappingErrors("reading \(key) from bucket \(name)") {
            do {
                let answer = try await client.send(request)
                // Some services send the whole object.
                return answer.status == 206 ? answer.body : Array(answer.body.dropFirst(offset).prefix(count))
            } catch let error as AWSError where error.status == 416 {
                return []
            } catch let error as AWSError where error.isMissingObject {
                return nil
            }
        }
    }

    /// Returns the object's metadata, or nil if the object or the bucket doesn't exist.
    public func head(_ key: String) async throws -> S3Object? {
        try await wrappingErrors("checking for \(key) in bucket \(name)") {
            do {
                return Self.object(try await client.send(request("HEAD", key)))
            } catch let error as AWSError where error.status == 404 {
                return nil
            }
        }
    }

    private static func object(_ answer: AWSHTTPResponse) -> S3Object {
        S3Object(
            bytes: answer.body, etag: answer.header("etag") ?? "", modified: answer.header("last-modified").flatMap(HTTPDate.read),
            answered: answer.header("date").flatMap(HTTPDate.read))
    }

    /// Creates or replaces an object, provided that `condition` holds at the time of the write.
    /// - Parameter caching: the `Cache-Control` header to serve the object with.
    public func put(
        _ key: String, _ bytes: [UInt8], if condition: S3Condition = .none, type: String = "application/octet-stream",
        caching: String? = nil
    ) async throws -> S3Put {
        var request = request("PUT", key, size: bytes.count)
        request.body = bytes
        // Buckets with Object Lock reject uploads without a checksum.
        request.headers += [("content-type", type), ("content-md5", Self.checksum(bytes))]
        if let caching { request.headers.append(("cache-control", caching)) }
        switch condition {
        case .none: break
        case .absent: request.headers.append(("if-none-match", "*"))
        case .matches(let etag): request.headers.append(("if-match", etag))
        }
        return try await wrappingErrors("writing \(key) to bucket \(name)") {
            do {
                let answer = try await client.send(request)
                return .stored(etag: answer.header("etag") ?? "")
            } catch let error as AWSError where condition != .none && Self.isFailedCondition(error) {
                return .conditionFailed
            }
        }
    }

    private static func isFailedCondition(_ error: AWSError) -> Bool {
        error.status == 412 || error.isMissingObject
    }

    /// Deletes an object. A missing object is not an error.
    public func delete(_ key: String) async throws {
        try await wrappingErrors("removing \(key) from bucket \(name)") {
            do {
                _ = try await client.send(request("DELETE", key))
            } catch let error as AWSError where error.isMissingObject {}
        }
    }

    /// Deletes objects in batches. Missing objects are not an error.
    public func delete(_ keys: [String]) async throws {
        for start in stride(from: 0, to: keys.count, by: Self.maxKeysPerDelete) {
            let some = keys[start..<min(keys.count, start + Self.maxKeysPerDelete)]
            let objects = some.map { "<Object><Key>\(Self.escaped($0))</Key></Object>" }.joined()
            var request = request("POST", "")
            request.query = [("delete", "")]
            request.body = Array("<Delete><Quiet>true</Quiet>\(objects)</Delete>".utf8)
            request.headers += [("content-type", "application/xml"), ("content-md5", Self.checksum(request.body))]
            try await wrappingErrors("removing \(some.count) objects from bucket \(name)") {
                let answer = try await client.send(request)
                guard !answer.body.isEmpty, let failed = try? XMLReader.read(answer.body).first("Error") else { return }
                throw AWSError(
                    status: answer.status, code: failed.first("Code")?.text ?? "unknown",
                    message: "\(failed.first("Key")?.text ?? ""): \(failed.first("Message")?.text ?? "")")
            }
        }
    }

    /// Uses MD5, which every S3-compatible service supports.
    private static func checksum(_ bytes: [UInt8]) -> String { Data(Insecure.MD5.hash(data: bytes)).base64EncodedString() }

    private static func escaped(_ text: String) -> String {
        text.replacing("&", with: "&amp;").replacing("<", with: "&lt;").replacing(">", with: "&gt;")
    }

    // MARK: Listing

    /// Lists all objects whose keys start with `prefix`, sorted by key, across all pages.
    /// - Parameters:
    ///   - delimiter: keys that continue past it are grouped into common prefixes.
    ///   - pageSize: the number of keys per request, or nil for the service's default.
    public func list(_ prefix: String, delimiter: String? = nil, pageSize: Int? = nil) async throws -> S3Listing {
        var listing = S3Listing()
        var token: String?
        repeat {
            var request = request("GET", "")
            request.query = [("list-type", "2"), ("prefix", prefix)]
            if let delimiter { request.query.append(("delimiter", delimiter)) }
            if let pageSize { request.query.append(("max-keys", "\(pageSize)")) }
            if let token { request.query.append(("continuation-token", token)) }
            let page = try await wrappingErrors("listing \(prefix.isEmpty ? "" : "\(prefix) in ")bucket \(name)") { [request] in
                try ListPage(try await client.send(request).body)
            }
            listing.entries += page.listing.entries
            listing.prefixes += page.listing.prefixes
            token = page.next
        } while token != nil
        return listing
    }
}
