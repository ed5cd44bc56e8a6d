import ClusterModel

/// Rules for the addresses that a cluster on hosts adds to their network, for its firewall and for the encryption of its tunnel.
extension SpecRules {
    mutating func checkHostNetwork() {
        guard let settings = spec.cloud.hosts else { return }
        checkFloatingAddress(settings)
        checkRouterID(settings)
        checkLoadBalancerAddresses(settings)
        checkEncryption(settings)
        checkFirewall(settings)
    }

    private var hostAddresses: [IPv4Address] { hostLists.flatMap(\.hosts).flatMap { [$0.address, $0.clusterAddress ?? $0.address] } }

    private mutating func checkFloatingAddress(_ settings: HostsCloudSpec) {
        guard let address = settings.floatingAddress else { return }
        let path = FieldPath.hostsSettings.field("floatingAddress")
        let advice: Advice = "a free address on the control plane's LAN, outside the range of its DHCP server"
        if hostAddresses.contains(address) { error(path, "\(address) is the address of a host", advice) }
        for own in clusterRanges where own.range.contains(address) {
            error(path, "\(address) is in the range for \(own.what), \(own.range)", advice, related: [own.path])
        }
    }

    private mutating func checkRouterID(_ settings: HostsCloudSpec) {
        guard let id = settings.vrrpRouterID else { return }
        let path = FieldPath.hostsSettings.field("vrrpRouterID")
        if !(1...255).contains(id) {
            error(path, "the router ID \(id) is out of range", "1 to 255")
        } else if settings.floatingAddress == nil {
            warning(path, "nothing uses this router ID", "set floatingAddress, or leave it out")
        }
    }

    private mutating func checkLoadBalancerAddresses(_ settings: HostsCloudSpec) {
        let path = FieldPath.hostsSettings.field("loadBalancerAddresses")
        let index = spec.addons?.firstIndex { $0.name == AddonSpec.loadBalancer }
        guard let range = settings.loadBalancerAddresses else {
            guard let index else { return }
            return error(
                .addons.index(index).field("name"), "on hosts, the add-on '\(AddonSpec.loadBalancer)' needs addresses to hand out",
                "set \(path), for example to 192.168.1.240-192.168.1.250")
        }
        let advice: Advice = "free addresses on the hosts' LAN, outside the range of its DHCP server"
        if let taken = hostAddresses.first(where: range.contains) { error(path, "the range contains the host \(taken)", advice) }
        if let floating = settings.floatingAddress, range.contains(floating) {
            error(path, "the range contains the floating address \(floating)", advice)
        }
        for own in clusterRanges where range.overlaps(own.range) {
            error(path, "the range overlaps the range for \(own.what), \(own.range)", advice, related: [own.path])
        }
        if !spec.hasDefaultAddons, index == nil {
            warning(path, "nothing uses these addresses", "add {name: \(AddonSpec.loadBalancer)} to addons", related: [.addons])
        }
    }

    private mutating func checkFirewall(_ settings: HostsCloudSpec) {
        let path = FieldPath.hostsSettings.field("firewall")
        if settings.firewall == false, spec.exposesMetrics {
            error(.monitoring, "the hosts' firewall is off, so anyone could read the metrics", "set \(path) to true", related: [path])
        }
        if settings.firewall == false, !spec.access.api.isEmpty {
            warning(.accessAPI, "the hosts' firewall is off: these ranges have no effect", "set \(path) to true", related: [path])
        }
    }

    private mutating func checkEncryption(_ settings: HostsCloudSpec) {
        let path = FieldPath.hostsSettings.field("tunnel").field("encryption")
        guard spec.network.connectsPods else {
            if settings.tunnel.isEncrypted {
                error(
                    path, "there is no tunnel to encrypt, because you install the pod network", "leave it out, and let that network encrypt"
                )
            }
            return
        }
        let addresses = hostLists.flatMap(\.hosts).map { $0.clusterAddress ?? settings.network?.base ?? $0.address }
        guard settings.tunnel.encryption == nil, addresses.count > 1, let exposed = addresses.first(where: \.isPublic) else { return }
        warning(
            .controlPlaneHosts, "pod traffic is not encrypted, and the hosts reach each other at public addresses such as \(exposed)",
            "set \(path) to wireguard before you create the cluster, or to none if you trust the network")
    }
}
