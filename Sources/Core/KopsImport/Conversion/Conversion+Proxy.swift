import ClusterModel

extension Conversion {
    mutating func convertProxy() {
        let source = old["egressProxy"]
        let server = old["egressProxy.httpProxy"]
        guard let host = server["host"].text, !host.isEmpty else { return }
        // kops passes the URL to Go, whose default port is 80.
        let port = server["port"].number.flatMap { $0 == 0 ? nil : $0 } ?? 80
        var proxy = ProxySpec(http: "http://\(host.trimmingPrefix("http://")):\(port)")
        guard Self.validationError(to: { $0.spec.proxy = proxy }) == nil else {
            return ledger.lose(all: source, "proxy.http takes http://HOST:PORT, without a login: add it there")
        }
        for key in ["host", "port"] { ledger.record(server[key], .carried("proxy.http")) }
        for key in ["user", "password"] {
            ledger.record(server[key], .lost("machines can't log in to a proxy: let it admit them by address"))
        }
        ledger.record(source["excludes"], .carried("proxy.noProxy"))
        for exception in (source["excludes"].text ?? "").split(whereSeparator: { $0 == "," || $0.isWhitespace }) {
            var longer = proxy
            longer.noProxy = (proxy.noProxy ?? []) + [String(exception)]
            if Self.validationError(to: { $0.spec.proxy = longer }) == nil {
                proxy = longer
            } else {
                ledger.record(source["excludes"], .lost("proxy.noProxy has only the names, domains, IPv4 addresses and ranges: check it"))
            }
        }
        cluster.spec.proxy = proxy
        let need = input.isOnHetzner ? "Hetzner need a direct route" : "AWS need a direct route or VPC endpoints"
        notes.append("the proxy applies to machines, not to pods: add-ons that call \(need)")
    }
}
