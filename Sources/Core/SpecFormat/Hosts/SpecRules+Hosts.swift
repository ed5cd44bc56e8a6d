import ClusterModel

/// Rules for clusters on existing hosts: their settings, control plane and pools.
extension SpecRules {
    mutating func checkHosts() {
        checkHostSettings()
        let plane = spec.controlPlane
        checkList(plane.hosts, count: plane.count, zones: plane.zones, instanceType: plane.instanceType, at: .controlPlane)
        checkInPlace(plane.strategy, at: .controlPlane)
        checkSpread(of: plane)
        for (index, pool) in spec.pools.enumerated() {
            let path = FieldPath.pools.index(index)
            checkList(pool.hosts, count: pool.count, zones: pool.zones, instanceType: pool.instanceType, at: path)
            if pool.update.strategy == .replace, pool.hosts?.count ?? 0 <= pool.count {
                error(
                    path.field("update").field("strategy"), "without a spare, hosts are changed in place", "list more hosts than the count",
                    related: [path.field("hosts"), path.field("count")])
            }
            if pool.update.maxSurge != SpecDefaults.update.maxSurge {
                error(
                    path.field("update").field("maxSurge"), "hosts are changed in place, or swapped with a spare one at a time",
                    "leave it out")
            }
        }
        checkHostEntries()
        checkHostNetwork()
    }

    /// Rejects host lists on clouds that create their machines.
    mutating func refuseHostLists() {
        for list in hostLists {
            error(
                list.path, "the cloud is \(spec.cloud.provider.rawValue): it creates its own machines, and doesn't accept a list of hosts",
                "remove the list, or provider: hosts", related: [.provider])
        }
    }

    /// The host lists that the spec contains, in order.
    var hostLists: [(path: FieldPath, hosts: [HostSpec])] {
        var lists: [(path: FieldPath, hosts: [HostSpec])] = []
        if let hosts = spec.controlPlane.hosts { lists.append((path: .controlPlaneHosts, hosts: hosts)) }
        for (index, pool) in spec.pools.enumerated() {
            if let hosts = pool.hosts { lists.append((path: FieldPath.pools.index(index).field("hosts"), hosts: hosts)) }
        }
        return lists
    }

    private static let swapAdvice: Advice = "leave it out; to swap a host, list the new one and remove the old line"

    private mutating func checkHostSettings() {
        if spec.network.egress == false {
            error(
                .egress, "Slipway can't block internet access on hosts: their own firewalls control it", "set egress: true, or leave it out"
            )
        }
        if !spec.access.sshPublicKeys.isEmpty {
            error(.sshPublicKeys, "Slipway never changes who may log in to a host", "leave it out, and add the keys on the hosts yourself")
        }
        guard let settings = spec.cloud.hosts else { return }
        let path = FieldPath.hostsSettings
        checkLogin(settings.login, at: path.field("login"))
        if let address = settings.apiAddress { checkAddressOrName(address, at: path.field("apiAddress")) }
        checkPort(settings.tunnel.port, at: path.field("tunnel").field("port"))
        if !TunnelSpec.mtuRange.contains(settings.tunnel.mtu) {
            error(
                path.field("tunnel").field("mtu"), "an MTU of \(settings.tunnel.mtu) is out of range",
                "\(TunnelSpec.mtuRange.lowerBound) to \(TunnelSpec.mtuRange.upperBound): the MTU of the hosts' links minus \(settings.tunnel.overhead)"
            )
        }
        guard let network = settings.network else { return }
        for own in clusterRanges where own.range.overlaps(network) {
            error(
                .hostsNetwork, "the hosts' network, \(network), overlaps the range for \(own.what), \(own.range)",
                "another \(own.path), or a smaller network", related: [own.path])
        }
    }

    /// - Parameter path: the path of the control plane or a pool.
    private mutating func checkList(_ hosts: [HostSpec]?, count: Int, zones: [String], instanceType: String, at path: FieldPath) {
        let listPath = path.field("hosts")
        if instanceType != InstanceType.host.name {
            error(path.field("instanceType"), "existing hosts have no instance types", "leave it out")
        }
        guard let hosts else {
            error(listPath, "'\(listPath)' is missing", "hosts: [10.0.0.11]")
            return
        }
        if count > hosts.count {
            error(
                path.field("count"), "a count of \(count) is more than the \(TerminalText.counted(hosts.count, "host")) in the list",
                "list more hosts, or leave the count out", related: [listPath])
        }
        let own = HostsFormat.zones(of: hosts)
        if zones != own {
            error(
                path.field("zones"), "zones follow from the hosts, which are in [\(TerminalText.clean(own.joined(separator: ", ")))]",
                "leave them out, and give hosts a zone: {address: 10.0.0.11, zone: \(cloud.zoneExample)}", related: [listPath])
        }
    }

    private mutating func checkInPlace(_ strategy: UpdateStrategy, at path: FieldPath) {
        guard strategy == .replace else { return }
        error(path.field("update").field("strategy"), "control plane hosts are changed in place", Self.swapAdvice)
    }

    /// Warns if one zone holds a majority. Without explicit zones the failure domains are unknown, so there is no warning.
    private mutating func checkSpread(of plane: ControlPlaneSpec) {
        guard let hosts = plane.hosts, plane.count >= 3, plane.count <= hosts.count, !plane.count.isMultiple(of: 2),
            hosts.contains(where: { $0.zone != nil })
        else { return }
        var sizes: [String: Int] = [:]
        for host in hosts.prefix(plane.count) { sizes[host.zoneName, default: 0] += 1 }
        guard let fullest = sizes.values.max(), !EtcdQuorum(voters: plane.count).isMet(by: plane.count - fullest) else { return }
        warning(
            .controlPlaneHosts, "the control plane does not survive the loss of a zone", "spread it over three zones",
            related: [.controlPlaneCount])
    }
}
