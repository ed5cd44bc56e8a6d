/// The HTTP proxy through which machines reach servers outside the cluster. Its URLs never hold a login.
public struct ProxySpec: Codable, Sendable, Hashable {
    /// The proxy for `http://` URLs, and for `https://` URLs if `https` is nil.
    public var http: String?
    public var https: String?
    /// The names, domains, addresses and ranges that machines reach directly, in addition to the cluster's own.
    public var noProxy: [String]?

    public init(http: String? = nil, https: String? = nil, noProxy: [String]? = nil) {
        self.http = http
        self.https = https
        self.noProxy = noProxy
    }
}
