public import ClusterModel
import Glibc
import HostFiles
import SystemPackage

extension LocalCloud {
    public func ensureNetwork(_ request: NetworkRequest) async throws -> NetworkRecord {
        let cluster = request.cluster
        return try await at(Address(.network, cluster.name), doing: "creating the network") {
            let names = try LocalNames(uid: cluster.uid)
            return try await withClusterLock(cluster, make: true) {
                try await sweep(cluster)
                let network = try await withHostLock {
                    var network = try await recordedNetwork(request, names: names)
                    if let wanted = request.spec?.network.egress, wanted != network.egress {
                        network.egress = wanted
                        try records.write(network)
                    }
                    try markNamespaceFolder()
                    try await LocalNetwork(network).bringUp()
                    return network
                }
                try await updateEgress(network, names: names)
                try await reconnect(network)
                return try network.record()
            }
        }
    }

    public func tagNetwork(_ cluster: ClusterIdentity, tags: [String: String]) async throws {
        try await at(Address(.network, cluster.name), doing: "tagging the network") {
            try await withClusterLock(cluster) {
                var network = try existingNetwork(cluster, doing: "tagging the network")
                network.tags.merge(tags) { $1 }
                try records.write(network)
            }
        }
    }

    public func deleteNetwork(_ cluster: ClusterIdentity) async throws {
        try await at(Address(.network, cluster.name), doing: "deleting the network") {
            let names = try LocalNames(uid: cluster.uid)
            if disk.exists(records.cluster(cluster.uid)) {
                try await withClusterLock(cluster) {
                    let machines = try records.allMachines(cluster.uid).map(\.name)
                    guard machines.isEmpty else {
                        throw SlipwayError(
                            .refused, doing: "deleting the network",
                            cause: "the network still has machines: \(machines.joined(separator: ", "))",
                            hint: "delete them first")
                    }
                    try await removeHostResources(names)
                    try await Tool.remove(records.cluster(cluster.uid))
                }
            } else {
                try await removeHostResources(names)
            }
            removeEmptyVolumes(cluster)
            removeEmptyRoot()
            try await withHostLock { removeNamespaceFolder() }
        }
    }

    public func setRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR, machine: String) async throws {
        let doing = "setting the route of \(podCIDR)"
        try await at(Address(.route, podCIDR.description), doing: doing) {
            try await withClusterLock(cluster) {
                var network = try existingNetwork(cluster, doing: doing)
                let target = try existingMachine(cluster, machine, doing: doing)
                let route = NetworkFile.Route(machine: machine, via: target.address)
                if network.routes[podCIDR.description] != route {
                    network.routes[podCIDR.description] = route
                    try records.write(network)
                }
                let works = try LocalNetwork(network)
                guard try await works.isUp() else {
                    throw SlipwayError(
                        .failed, doing: doing, cause: "the cluster's network is down",
                        hint: "run \(slipway: "update cluster \(cluster.name)")")
                }
                try await works.setRoute(podCIDR, via: route.via)
            }
        }
    }

    public func deleteRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR) async throws {
        let doing = "deleting the route of \(podCIDR)"
        try await at(Address(.route, podCIDR.description), doing: doing) {
            guard try records.network(cluster.uid) != nil else { return }
            try await withClusterLock(cluster) {
                guard var network = try records.network(cluster.uid) else { return }
                if network.routes.removeValue(forKey: podCIDR.description) != nil { try records.write(network) }
                try await LocalNetwork(network).removeRoute(podCIDR)
            }
        }
    }

    // MARK: Parts

    /// Starts or stops the uplink to match the network's record.
    private func updateEgress(_ network: NetworkFile, names: LocalNames) async throws {
        let uplink = Uplink(names: names, outside: outside)
        guard try await LocalNetwork.link(Uplink.link, in: names.namespace) == nil || network.egress != true else { return }
        try await uplink.stop()
        if network.egress == true {
            try await uplink.start(log: "\(records.cluster(network.identity.uid))/uplink.log", serviceCIDR: network.serviceCIDR)
        }
    }

    /// Returns the recorded network with the request's tags, or records a new one with a free range. The caller must hold the host's lock.
    private func recordedNetwork(_ request: NetworkRequest, names: LocalNames) async throws -> NetworkFile {
        if var network = try records.network(request.cluster.uid) {
            guard request.cidr == nil || request.cidr == network.cidr else {
                throw SlipwayError(
                    .refused, doing: "creating the network",
                    cause: "the network already exists with the range \(network.cidr): a range cannot be changed",
                    hint: "set spec.cloud.local.cidr back to \(network.cidr)")
            }
            let tags = network.tags.merging(request.tags) { $1 }
            if tags != network.tags {
                network.tags = tags
                try records.write(network)
            }
            // Something else may have taken the range while the network was down, for example after a reboot.
            try RangeChoice.check(network.cidr, used: try await rangesOfHost(besides: names.hostLink), isAssigned: true)
            return network
        }
        if let cidr = request.cidr { _ = try AddressPlan(cidr) }
        let used = try await usedRanges(podCIDR: request.podCIDR, serviceCIDR: request.serviceCIDR, hostLink: names.hostLink)
        let cidr: IPv4CIDR
        if let wanted = request.cidr {
            try RangeChoice.check(wanted, used: used)
            cidr = wanted
        } else {
            cidr = try RangeChoice.choose(used: used)
        }
        let network = NetworkFile(
            identity: request.cluster, cidr: cidr, podCIDR: request.podCIDR, serviceCIDR: request.serviceCIDR, tags: request.tags)
        try records.write(network)
        return network
    }

    /// Checks that a new cluster's requested range is free, before anything is stored. Throws `.refused`.
    func checkRange(_ cidr: IPv4CIDR, of cluster: Cluster) async throws {
        // An earlier run may have taken the range for this cluster. Ownership is checked when the network is created.
        guard try !records.networks().contains(where: { $0.identity.name == cluster.name && $0.cidr == cidr }) else { return }
        let network = cluster.spec.network
        try RangeChoice.check(
            cidr, used: try await usedRanges(podCIDR: network.podCIDR, serviceCIDR: network.serviceCIDR, hostLink: nil))
    }

    /// Returns the ranges that a new network must not overlap.
    private func usedRanges(podCIDR: IPv4CIDR, serviceCIDR: IPv4CIDR, hostLink: String?) async throws -> [UsedRange] {
        let own = [UsedRange(cidr: podCIDR, by: "the cluster's own pods"), UsedRange(cidr: serviceCIDR, by: "its own services")]
        let others = try records.networks().map { UsedRange(cidr: $0.cidr, by: "cluster \($0.identity.name) (\($0.identity.uid))") }
        return own + others + (try await rangesOfHost(besides: hostLink))
    }

    private func rangesOfHost(besides hostLink: String?) async throws -> [UsedRange] {
        try HostAddressing.usedRanges(
            links: try await Tool.output("ip", ["-j", "-4", "addr"], doing: "reading this host's addresses"),
            routes: try await Tool.output("ip", ["-j", "-4", "route", "show", "table", "all"], doing: "reading this host's routes"),
            ignoring: hostLink)
    }

    /// Connects the running machines and sets the recorded routes. The caller must hold the cluster's lock.
    private func reconnect(_ network: NetworkFile) async throws {
        let works = try LocalNetwork(network)
        let cgroups = try Cgroups.current()
        for machine in try records.allMachines(network.identity.uid) where !machine.isTerminated {
            guard let leader = try cgroups.leader(works.names.machine(machine.name)) else { continue }
            try await works.connect(machine, leader: leader.pid)
        }
        let current = try await works.routes()
        for (range, route) in network.routes {
            guard let podCIDR = IPv4CIDR(range), current[podCIDR] != route.via else { continue }
            try await works.setRoute(podCIDR, via: route.via)
        }
    }

    /// Removes folders left by a killed machine create or delete. The caller must hold the cluster's lock.
    func sweep(_ cluster: ClusterIdentity) async throws {
        let machines = records.machines(cluster.uid)
        for name in try disk.list(machines) where name.hasPrefix(".") {
            try await Tool.remove("\(machines)/\(name)")
        }
    }

    /// Removes the cluster's resources from the host by name alone, including machines whose records were deleted by hand.
    private func removeHostResources(_ names: LocalNames) async throws {
        let cgroups = try Cgroups.current()
        try await Uplink(names: names).stop()
        for name in try cgroups.names(prefix: names.machinePrefix) {
            try await MachineProcesses(cgroups: cgroups, cgroup: name).kill()
        }
        for name in try disk.list(LocalNetwork.namespaces) where name.hasPrefix(names.machinePrefix) {
            try await LocalNetwork.removeNamespace(name)
        }
        try await LocalNetwork.takeDown(names)
    }

    /// Removes the root folder once no clusters are left.
    private func removeEmptyRoot() {
        guard rmdir(records.root) == 0, records.root == Self.defaultRoot else { return }
        rmdir(FilePath(records.root).removingLastComponent().string)
    }

    // MARK: The folder of named namespaces

    /// A marker file showing that this provider created the host's first named namespace, and therefore their folder.
    private static let namespaceFolderMarker = "/run/slipway-made-netns"

    private func markNamespaceFolder() throws {
        if try !MountTable.current().isMountPoint(LocalNetwork.namespaces) {
            try disk.create(Self.namespaceFolderMarker, [])
        }
    }

    /// Removes the folder if this provider created it and it is empty.
    private func removeNamespaceFolder() {
        guard disk.exists(Self.namespaceFolderMarker), let names = try? disk.list(LocalNetwork.namespaces), names.isEmpty else { return }
        umount2(LocalNetwork.namespaces, 0)
        rmdir(LocalNetwork.namespaces)
        unlink(Self.namespaceFolderMarker)
    }
}
