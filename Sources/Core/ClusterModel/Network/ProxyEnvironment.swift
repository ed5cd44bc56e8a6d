/// The environment variables that send a machine's programs through `spec.proxy`.
public struct ProxyEnvironment: Sendable, Hashable {
    private let http: String?
    private let https: String
    private var exceptions: [String]

    /// Returns nil if the spec has no proxy. The exceptions name no single machine, so that scaling changes nothing on the others.
    public init?(_ spec: ClusterSpec) {
        guard let proxy = spec.proxy, let https = proxy.https ?? proxy.http else { return nil }
        http = proxy.http
        self.https = https
        // apt and older releases of curl don't understand ranges, so the API's Service is also listed by its address.
        exceptions = ["localhost", "127.0.0.1", ".svc", ".cluster.local", "\(spec.network.apiServiceAddress)"]
        exceptions += [spec.network.podCIDR, spec.network.serviceCIDR, spec.cloud.hosts?.network].compactMap { $0?.description }
        if let name = spec.cloud.settings.dnsName { exceptions.append(name) }
        if let address = spec.cloud.provider.traits.metadataAddress { exceptions.append(address) }
        // Only Go understands `*.example.com`.
        exceptions += (proxy.noProxy ?? []).map { String($0.lowercased().trimmingPrefix("*")) }
    }

    /// Returns a copy with the exceptions that are known only once the cluster's network exists.
    public func excepting(machines range: String, api: String) -> ProxyEnvironment {
        var copy = self
        copy.exceptions += [range, api]
        return copy
    }

    /// The variables that apt and curl read.
    public var lowerCaseVariables: [(String, String)] {
        let direct = exceptions.uniqued().joined(separator: ",")
        return (http.map { [("http_proxy", $0)] } ?? []) + [("https_proxy", https), ("no_proxy", direct)]
    }

    /// The variables in both spellings, because programs disagree about which one wins.
    public var variables: [(String, String)] { lowerCaseVariables.flatMap { [($0.0, $0.1), ($0.0.uppercased(), $0.1)] } }

    /// Shell commands that set the variables.
    public var exports: String { variables.map { "export \($0.0)=\($0.1.shellQuoted)\n" }.joined() }
}

extension HostAccess {
    /// Runs a script that may reach servers outside the cluster, and can't rely on the machine to have its files yet.
    public func run(_ script: HostScript, behind proxy: ProxyEnvironment?, on host: HostEndpoint, timeout: Duration) async throws
        -> HostResult
    {
        try await run(script.prefixed(with: proxy?.exports ?? ""), on: host, timeout: timeout)
    }
}

extension ClusterState {
    /// The desired proxy, for commands that run before a machine has its files.
    public var proxy: ProxyEnvironment? {
        let proxy = ProxyEnvironment(desired.spec)
        return network.map { proxy?.excepting(machines: "\($0.cidr)", api: $0.apiAddress) } ?? proxy
    }
}
