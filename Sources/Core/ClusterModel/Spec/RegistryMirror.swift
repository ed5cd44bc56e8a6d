/// The URL of a registry's mirror. Two are equal when they lead to one place.
public struct RegistryMirror: Hashable, Sendable {
    public var scheme: String
    public var host: String
    /// Nil for the scheme's own.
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

    /// Whether who asks it asks the machine that it is on itself.
    public var isOnAsker: Bool { host == "localhost" || host.hasPrefix("127.") && IPv4Address(host) != nil }

    public var text: String { "\(scheme)://\(host)\(port.map { ":\($0)" } ?? "")\(path)" }
}
