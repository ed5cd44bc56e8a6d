import ClusterModel

/// The proxy that a machine was last given, for scripts that run on it.
public enum ProxyFile {
    public static let path = "/etc/slipway/proxy.env"
    /// A line that sets the proxy's variables for the rest of a script, if the machine has a proxy.
    public static let load = "[ ! -r \(path) ] || . \(path)\n"
}

extension NodeRenderer {
    var httpProxy: ProxyEnvironment? { input.proxy?.excepting(machines: input.late.networkCIDR, api: input.late.apiAddress) }

    mutating func addProxyFile() {
        guard let httpProxy else { return }
        add(NodeFile(ProxyFile.path, mode: 0o644, content: .text(httpProxy.exports), effect: .nothing, part: .pool))
    }

    /// Adds the proxy's variables to a unit. A drop-in won't do, because removing a file restarts nothing.
    func withProxy(_ unit: String) -> String {
        httpProxy.map { unit.replacing("[Service]\n", with: "[Service]\n\(environment($0.variables))\n") } ?? unit
    }
}
