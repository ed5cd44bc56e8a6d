/// The normalized URL of a registry mirror. Equivalent URLs compare as equal.
public struct RegistryMirror: Hashable, Sendable {
    public var scheme: String
    public var host: String
    /// The port, or nil for the scheme's default.
    public var port: String?
    public var path: String

    public init?(_ text: String) {
        guard let scheme = ["https", "http"].first(where: { text.hasPrefix("\($0)://") }) else { return nil }
        let parts = text.dropFirst(scheme.count + 3).split(separator: "/", omittingEmptySubsequences: true)
        let place = (parts.first ?? "").split(separator: ":", maxSplits: 1)
        self.scheme = scheme
        host = (place.first ?? "").lowercased()
        port = place.dropFirst().first.flatMap { $0 == (scheme == "http" ? "80" : "443") ? nil : String($0) }
        path = parts.dropFirst().map { "/\($0)" }.joined()
    }

    /// Whether the host is a loopback name or address, so that each machine would connect to itself.
    public var isLoopback: Bool { IPv4Address.isLoopback(host: host) }

    /// Whether the path continues after the registry API's `/v2`, as Harbor's `/v2/PROJECT` does. containerd would append a second `/v2`.
    public var continuesAfterAPIRoot: Bool { path.contains("/v2/") }

    public var text: String { "\(scheme)://\(host)\(port.map { ":\($0)" } ?? "")\(path)" }
}
