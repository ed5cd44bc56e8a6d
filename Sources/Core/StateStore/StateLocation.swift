public import ClusterModel
import Foundation

/// The parsed value of `--state` or `$SLIPWAY_STATE`.
public enum StateLocation: Sendable, Equatable {
    /// An absolute path.
    case folder(String)
    /// A bucket and a prefix. The prefix has no leading or trailing slashes, and may be empty.
    case s3(bucket: String, prefix: String)

    /// The default location, relative to the working directory.
    public static let standard = "./state"

    /// An absolute path or URL that doesn't depend on the working directory.
    public var url: String {
        switch self {
        case .folder(let path): path
        case .s3(let bucket, let prefix): "s3://\(bucket)\(prefix.isEmpty ? "" : "/")\(prefix)"
        }
    }

    /// Reads a path, a `file://` or an `s3://` URL. Throws `.usage`.
    public init(_ text: String) throws {
        func wrong(_ cause: String) -> SlipwayError {
            SlipwayError(
                .usage, doing: "reading the location of the state store", cause: cause,
                hint: "specify a folder, for example ./state or file:///srv/slipway, or a bucket, for example s3://BUCKET/PREFIX")
        }
        guard !text.isEmpty else { throw wrong("the location is empty") }
        guard let scheme = text.range(of: "://") else {
            if let meant = Self.url(meantBy: text) {
                throw wrong("'\(text)' is neither a URL nor a plain path: did you mean \(meant), or the folder ./\(text)?")
            }
            self = .folder(URL(fileURLWithPath: text).standardizedFileURL.path)
            return
        }
        let name = text[..<scheme.lowerBound].lowercased()
        if name == "s3" {
            do {
                let folder = try S3Folder(name + text[scheme.lowerBound...])
                self = .s3(bucket: folder.bucket, prefix: folder.prefix)
            } catch {
                throw wrong(error.cause)
            }
            return
        }
        guard name == "file" else { throw wrong("'\(text)': the scheme \(name):// is not supported") }
        var path = text[scheme.upperBound...]
        if path.hasPrefix("localhost/") { path = path.dropFirst("localhost".count) }
        guard path.hasPrefix("/"), let decoded = path.removingPercentEncoding else {
            throw wrong("'\(text)' has no absolute path")
        }
        self = .folder(URL(fileURLWithPath: decoded).standardizedFileURL.path)
    }

    /// Returns the intended URL for a typo such as `s3:/BUCKET`, `s3:BUCKET` or `s3//BUCKET`, or nil for an ordinary path.
    private static func url(meantBy text: String) -> String? {
        let text = text.trimmingCharacters(in: .whitespaces).replacing(/^arn:aws[a-z-]*:s3:/, with: "s3:")
        let name = text.prefix { $0.isASCII && ($0.isLetter || $0.isNumber) }
        let rest = text.dropFirst(name.count)
        let isKnown = ["s3", "file"].contains(name.lowercased())
        guard name.count > 1, rest.hasPrefix(":/") || isKnown && (rest.hasPrefix(":") || rest.hasPrefix("//")) else { return nil }
        let place = rest.drop { $0 == ":" || $0 == "/" }
        return "\(name.lowercased())://\(name.lowercased() == "file" ? "/" : "")\(place)"
    }

    /// Returns the store at this location, without any I/O.
    /// - Parameter environment: The source of S3 credentials, region and endpoint; nil for the process's environment.
    /// - Throws: `.usage` for invalid S3 store settings.
    public func open(key: SecretsKey, environment: [String: String]? = nil, context: RunContext = .live) throws -> any StateStore {
        switch self {
        case .s3(let bucket, let prefix):
            try S3StateStore(bucket: bucket, prefix: prefix, key: key, environment: environment, context: context)
        case .folder(let path): FileStateStore(root: path, key: key, context: context)
        }
    }
}
