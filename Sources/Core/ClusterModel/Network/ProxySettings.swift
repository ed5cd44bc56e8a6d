import Foundation

/// The HTTP proxy settings from the environment, following the rules that curl and Go share.
public struct ProxySettings: Sendable, Equatable {
    /// A proxy that is reached over plain HTTP.
    public struct Server: Sendable, Equatable {
        public var host: String
        public var port: Int
        /// The `USER:PASSWORD`, or nil if the proxy needs none.
        public var credentials: Secret?
    }

    private var http: Server?
    private var https: Server?
    /// The hosts, domains, addresses and ranges that bypass the proxy, in lower case.
    private var exceptions: [String] = []

    /// Creates settings without any proxy.
    public init() {}

    /// Reads `HTTPS_PROXY`, `HTTP_PROXY`, `ALL_PROXY` and `NO_PROXY`. The lower-case names take precedence.
    /// - Throws: `.usage` for a proxy that doesn't use plain HTTP.
    public init(_ environment: [String: String]) throws {
        func value(_ name: String) -> String? {
            [name.lowercased(), name].lazy.compactMap { environment[$0] }.first { !$0.isEmpty }
        }
        func server(_ name: String) throws -> Server? { try value(name).map { try Server($0, named: name) } }
        let all = try server("ALL_PROXY")
        http = try server("HTTP_PROXY") ?? all
        https = try server("HTTPS_PROXY") ?? all
        exceptions = (value("NO_PROXY") ?? "").split { $0 == "," || $0.isWhitespace }.map { $0.drop { $0 == "." }.lowercased() }
    }

    /// Returns the proxy for a server, or nil for a direct connection. Loopback addresses bypass the proxy, and so do link-local ones,
    /// where a cloud serves instance credentials.
    public func server(for host: String, isSecure: Bool) -> Server? {
        let host = host.lowercased()
        let address = IPv4Address(host)
        if host == "localhost" || host == "::1" { return nil }
        if let address, address.rawValue >> 24 == 127 || address.rawValue >> 16 == 0xA9FE { return nil }
        for name in exceptions {
            if name == "*" || name == host || host.hasSuffix(".\(name)") { return nil }
            if let address, IPv4CIDR(name)?.contains(address) == true { return nil }
        }
        return isSecure ? https : http
    }
}

extension ProxySettings.Server {
    fileprivate init(_ text: String, named variable: String) throws {
        func refusal(_ cause: String) -> SlipwayError {
            // Don't print the value: it may contain a password.
            SlipwayError(.usage, doing: "reading \(variable)", cause: cause, hint: "give it as http://HOST:PORT, or unset it")
        }
        var rest = text[...]
        if let scheme = rest.firstRange(of: "://") {
            guard rest[..<scheme.lowerBound].lowercased() == "http" else {
                throw refusal("only proxies that speak plain HTTP are supported")
            }
            rest = rest[scheme.upperBound...]
        }
        rest = rest.prefix { $0 != "/" }
        credentials = nil
        if let at = rest.lastIndex(of: "@") {
            guard let decoded = String(rest[..<at]).removingPercentEncoding else {
                throw refusal("the user or password is not encoded correctly")
            }
            credentials = Secret(decoded)
            rest = rest[rest.index(after: at)...]
        }
        port = 80
        if let colon = rest.lastIndex(of: ":") {
            guard let number = Int(rest[rest.index(after: colon)...]), (1...65535).contains(number) else {
                throw refusal("the port is not a number")
            }
            port = number
            rest = rest[..<colon]
        }
        host = String(rest)
        guard !host.isEmpty else { throw refusal("the URL names no host") }
    }
}
