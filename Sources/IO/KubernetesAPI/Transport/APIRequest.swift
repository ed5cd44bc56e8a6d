/// An API request. Every request is idempotent, including the POST of an eviction, which names the pod's UID.
struct APIRequest: Sendable {
    enum Method: String, Sendable {
        case get = "GET"
        case post = "POST"
        case patch = "PATCH"
        case delete = "DELETE"
    }

    struct Body: Sendable {
        var type: String
        var bytes: [UInt8]
    }

    var method: Method
    /// Path and query, percent-encoded.
    var target: String
    var body: Body?
    /// The value of the `Accept` header.
    var accepts = "application/json"
    /// Whether the server's error message may quote a secret and must therefore be withheld.
    var carriesSecret: Bool

    /// Creates a request from a percent-encoded `path` and query values that aren't encoded yet.
    init(_ method: Method, _ path: String, query: [(String, String)] = [], body: Body? = nil, carriesSecret: Bool = false) {
        self.method = method
        let items = query.map { name, value in value.isEmpty ? name : "\(name)=\(value.percentEncoded)" }
        target = items.isEmpty ? path : "\(path)?\(items.joined(separator: "&"))"
        self.body = body
        self.carriesSecret = carriesSecret
    }

    /// Creates a GET request for a caller-supplied path and query, after validating them.
    init(target: String) throws {
        let legal = target.utf8.allSatisfy { (0x21...0x7e).contains($0) && !"\"#<>\\^`{|}".utf8.contains($0) }
        guard target.hasPrefix("/"), legal else { throw KubernetesAPIError.impossible("'\(target)' is not a valid API path") }
        self.init(.get, target)
    }

    /// Whether the target is a collection of objects, and the caller hasn't limited their number.
    var isUnlimitedList: Bool {
        let parts = target.split(separator: "?", maxSplits: 1)
        let segments = parts.first?.split(separator: "/") ?? []
        guard let root = segments.first, root == "api" || root == "apis" else { return false }
        let resource = segments.dropFirst(root == "api" ? 2 : 3)
        let hasLimit = parts.dropFirst().flatMap { $0.split(separator: "&") }.contains { $0.hasPrefix("limit=") }
        return !hasLimit && (resource.count == 1 || resource.count == 3 && resource.first == "namespaces")
    }

    func page(of size: Int, after token: String?) -> APIRequest {
        var request = self
        request.target += "\(target.contains("?") ? "&" : "?")limit=\(size)" + (token.map { "&continue=\($0.percentEncoded)" } ?? "")
        return request
    }
}

extension String {
    /// The string with everything but RFC 3986's unreserved characters percent-encoded.
    var percentEncoded: String {
        let digits = Array("0123456789ABCDEF")
        return utf8.reduce(into: "") { text, byte in
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "0")...UInt8(ascii: "9"),
                UInt8(ascii: "-"), UInt8(ascii: "."), UInt8(ascii: "_"), UInt8(ascii: "~"):
                text.append(Character(Unicode.Scalar(byte)))
            default: text += "%\(digits[Int(byte >> 4)])\(digits[Int(byte & 15)])"
            }
        }
    }
}
