public import ClusterModel
public import Foundation

/// An asset source that uses the upstream release layouts and may hold open connections.
public protocol ClosableAssetSource: AssetSource {
    /// The architecture that the files are built for.
    var architecture: Architecture { get }
    /// Returns the file's URL or path, without making a request.
    func location(of file: ReleaseFile) -> String
    /// Returns the image's URL or path, without making a request.
    func location(of image: ContainerImage) -> String
    /// Returns the pod sandbox image for a Kubernetes version. Throws `.usage` if the version is unsupported.
    func sandboxImage(for version: KubernetesVersion) async throws -> NodeAsset
    /// Returns a local copy of the file, verified against the upstream checksum. Throws the same errors as `binary`.
    func file(_ file: ReleaseFile) async throws -> AssetFile
    /// The cache of unpacked upstream archives.
    var archives: UnpackedArchives { get }
    /// Releases the source's resources. The source must not be used afterwards.
    func close() async
}

extension ClosableAssetSource {
    public func binary(_ binary: NodeBinary) async throws -> AssetFile {
        let file = try await file(ReleaseFile.holding(binary, architecture))
        guard let member = ReleaseFile.member(binary, architecture) else { return file }
        return try await archives.member(member, of: file)
    }
}

/// Resolves the value of `--assets` or `assets.source` to an asset source.
public enum AssetSources {
    /// The value that selects the official upstream releases.
    public static let official = "official"

    /// Returns the source that `text` names: `official`, a folder, or an `http://`, `https://` or `file://` URL of a mirror. Makes no
    /// requests. Throws `.usage` for any other value, or if an upstream's environment variable isn't a URL.
    public static func resolve(
        _ text: String, architecture: Architecture = .host, cacheRoot: String = AssetCache.defaultRoot(),
        environment: [String: String] = ProcessInfo.processInfo.environment,
        progress: @escaping @Sendable (AssetProgress) -> Void = { _ in }
    ) throws -> any ClosableAssetSource {
        let cache = AssetCache(root: cacheRoot)
        switch try parse(text) {
        case .official:
            return HTTPMirror(
                name: official, addresses: try .official(environment: environment), isOfficial: true, architecture: architecture,
                cache: cache, proxies: try ProxySettings(environment), progress: progress)
        case .folder(let path): return DirectoryMirror(path: path, name: text, architecture: architecture, cache: cache)
        case .url(let url):
            return HTTPMirror(
                name: text, addresses: .mirror(url), architecture: architecture, cache: cache, proxies: try ProxySettings(environment),
                progress: progress)
        }
    }

    /// Throws `.usage` if `text` isn't an http or https URL.
    static func url(_ text: String, named variable: String) throws -> String {
        guard case .url(let url)? = try? parse(text) else {
            throw SlipwayError(
                .usage, doing: "reading \(variable)", cause: "the value is not the URL of a server",
                hint: "give an http or https URL without user, ? and #, or unset it")
        }
        return url
    }

    /// Returns `text` in a form that is independent of the working directory and can be stored. Throws like `resolve`.
    public static func canonical(_ text: String) throws -> String {
        switch try parse(text) {
        case .official: official
        case .folder(let path): path
        case .url(let url): url
        }
    }

    private enum Parsed {
        case official
        case folder(String)
        case url(String)
    }

    private static func parse(_ text: String) throws -> Parsed {
        if text == official { return .official }
        guard text.contains("://") else {
            guard !text.isEmpty else { throw refusal("the value is empty") }
            return .folder(absolute(text))
        }
        guard let url = URLComponents(string: text), let scheme = url.scheme?.lowercased() else {
            throw refusal("the value is not a valid URL")
        }
        // Don't include the URL in the error, because it may contain a password.
        guard url.user == nil, url.password == nil else { throw refusal("a URL with a user or password in it is not supported") }
        guard url.query == nil, url.fragment == nil else { throw refusal("a URL with ? or # cannot have files below it") }
        switch scheme {
        case "file":
            guard url.host == nil || url.host == "" || url.host == "localhost", url.path.hasPrefix("/") else {
                throw refusal("a file URL must be file:///ABSOLUTE/PATH: \(text)")
            }
            return .folder(absolute(url.path))
        case "http", "https":
            guard let host = url.host, !host.isEmpty else { throw refusal("the URL has no host: \(text)") }
            return .url(text.trimmingSlashes())
        default: throw refusal("only http, https and file URLs are supported: \(text)")
        }
    }

    private static func absolute(_ path: String) -> String {
        URL(fileURLWithPath: path).standardizedFileURL.path
    }

    private static func refusal(_ cause: String) -> SlipwayError {
        SlipwayError(
            .usage, doing: "reading the asset source", cause: cause,
            hint: "give `official`, a folder, or the URL of a mirror; to create one: \(slipway: "get assets --mirror FOLDER")")
    }
}

extension String {
    fileprivate func trimmingSlashes() -> String {
        var text = self[...]
        while text.hasSuffix("/") { text = text.dropLast() }
        return String(text)
    }
}
