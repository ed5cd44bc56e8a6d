import ClusterModel

/// Rules for each host entry, and for values that must be unique among hosts.
extension SpecRules {
    /// The ranges that must not contain a host's address.
    var clusterRanges: [(path: FieldPath, range: IPv4CIDR, what: String)] {
        [
            (path: .podCIDR, range: spec.network.podCIDR, what: "pods"),
            (path: .serviceCIDR, range: spec.network.serviceCIDR, what: "services"),
        ]
    }

    mutating func checkHostEntries() {
        var lines: [(path: FieldPath, host: HostSpec)] = []
        for list in hostLists {
            for (index, host) in list.hosts.enumerated() { lines.append((path: list.path.index(index), host: host)) }
        }
        var addresses: [IPv4Address: FieldPath] = [:]
        var hostKeys: [String: FieldPath] = [:]
        for (path, host) in lines {
            checkLogin(host.login, at: path)
            if let name = host.name, !HostName.isSSHName(name) {
                error(path.field("name"), "\(TerminalText.quoted(name)) is not a host name or alias", "letters, digits, '.', '_' and '-'")
            }
            if let zone = host.zone { error(path.field("zone"), format.zoneProblem(zone, in: spec)) }
            let place = path.field("address")
            if let problem = SpecTextProblem.unreachable(host.address) {
                error(place, problem)
            } else if let first = addresses[host.address] {
                error(place, "\(host.address) is listed twice, first as \(first)", "list each host once: hosts are identified by address")
            } else {
                addresses[host.address] = path
                if host.clusterAddress == nil, spec.cloud.hosts?.network == nil {
                    checkOutsideOfCluster(host.address, at: place, related: [path.field("clusterAddress"), .hostsNetwork])
                }
            }
            guard let key = host.hostKey else { continue }
            checkHostKey(key, at: path.field("hostKey"))
            if let first = hostKeys[key] {
                error(
                    path.field("hostKey"), "this is the host key of \(first) as well",
                    "list each host once; a host that was cloned needs host keys of its own")
            } else {
                hostKeys[key] = path
            }
        }
        checkClusterAddresses(of: lines, listed: addresses)
    }

    private mutating func checkClusterAddresses(of lines: [(path: FieldPath, host: HostSpec)], listed: [IPv4Address: FieldPath]) {
        var seen: [IPv4Address: FieldPath] = [:]
        for (path, host) in lines {
            guard let address = host.clusterAddress else { continue }
            let place = path.field("clusterAddress")
            if let problem = SpecTextProblem.unreachable(address) {
                error(place, problem)
            } else if let first = seen[address] {
                error(place, "\(address) is the cluster address of \(first) as well", "an address that only this host has")
            } else if address != host.address, let other = listed[address] {
                error(place, "\(address) is the address of another host, \(other)", "an address that only this host has")
            } else if let network = spec.cloud.hosts?.network, !network.contains(address) {
                error(
                    place, "\(address) is outside of the hosts' network, \(network)",
                    "an address in it, or another \(FieldPath.hostsNetwork)")
            } else {
                checkOutsideOfCluster(address, at: place, related: [])
            }
            if seen[address] == nil { seen[address] = path }
        }
    }

    private mutating func checkOutsideOfCluster(_ address: IPv4Address, at path: FieldPath, related: [FieldPath]) {
        for own in clusterRanges where own.range.contains(address) {
            error(path, "\(address) is in the range for \(own.what), \(own.range)", "another \(own.path)", related: related + [own.path])
        }
    }
}
