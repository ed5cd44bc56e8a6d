import ClusterModel

/// Rules for `spec.proxy`. They accept only the forms that containerd, curl, apt and the keeper read alike.
extension SpecRules {
    /// The exceptions are part of AWS user data, which holds 16 KiB.
    private static let maximumExceptionBytes = 4000

    mutating func checkProxy() {
        guard let proxy = spec.proxy else { return }
        if proxy.http == nil, proxy.https == nil, proxy.noProxy?.isEmpty == false {
            error(.proxy, "there are exceptions, but no proxy", "add http: http://HOST:PORT, or leave out noProxy")
        }
        if let url = proxy.http { checkProxyURL(url, at: FieldPath.proxy.field("http")) }
        if let url = proxy.https { checkProxyURL(url, at: FieldPath.proxy.field("https")) }
        // An error quotes its line, which may also have a URL.
        let hidesSource = ([proxy.http ?? "", proxy.https ?? ""] + (proxy.noProxy ?? [])).contains { $0.contains("@") }
        let exceptions = proxy.noProxy ?? []
        let path = FieldPath.proxy.field("noProxy")
        for (index, text) in exceptions.enumerated() where !Self.isProxyException(text) {
            error(
                path.index(index), "this is not a name, a domain, an IPv4 address or a range",
                "one per item and without a port, for example .example.com or 10.0.0.0/8", hidesSource: hidesSource)
        }
        if exceptions.joined(separator: ",").utf8.count > Self.maximumExceptionBytes {
            error(
                path, "the exceptions have more than \(Self.maximumExceptionBytes) characters", "list domains and ranges instead",
                hidesSource: hidesSource)
        }
    }

    /// The messages don't repeat the URL, because a malformed one may hold a password too.
    private mutating func checkProxyURL(_ url: String, at path: FieldPath) {
        guard !url.contains("@") else {
            return error(
                path, "the URL contains a user or a password, and secrets do not belong in a spec",
                "let the proxy admit the machines by address, or name a forwarding proxy that adds the login", hidesSource: true)
        }
        // Without a port, curl would use 1080 and the others 80.
        guard let match = url.wholeMatch(of: #/http://([^:/]+):([1-9][0-9]*)/?/#), HostName.isAddressOrName(String(match.1)),
            UInt16(match.2) != nil
        else {
            let reason = url.hasPrefix("https://") ? "; machines talk plain HTTP to the proxy, also for https:// URLs" : ""
            return error(
                path, "this is not a URL of the form http://HOST:PORT\(reason)", "for example http://proxy.example.com:3128",
                hidesSource: true)
        }
        if cloud.sharesHost, IPv4Address.isLoopback(host: String(match.1)) {
            warning(path, "this points each machine to itself", "an address of this host that the machines can reach")
        }
    }

    private static func isProxyException(_ text: String) -> Bool {
        let name = text.hasPrefix("*.") ? text.dropFirst(2) : text.trimmingPrefix(".")
        return IPv4CIDR(text) != nil || IPv4Address(text) != nil || HostName.isDNSName(String(name))
    }
}
