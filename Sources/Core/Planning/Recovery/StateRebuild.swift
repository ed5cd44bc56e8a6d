import Bootstrap
public import ClusterModel

/// Rebuilds a lost state from the cluster itself: first from the cloud's tags, then from its nodes and etcd members. Does no I/O.
public struct StateRebuild: Sendable {
    public private(set) var state: ClusterState
    /// Machines that no longer exist but still have a node or an etcd member. The next update replaces them.
    public private(set) var lost: [String] = []
    /// Warnings about anything that couldn't be recovered.
    public private(set) var warnings: [String] = []
    /// The cluster's nodes, if they could be listed.
    private(set) var nodes: [NodeObservation] = []

    /// Creates a state from the cloud's tags alone.
    /// - Parameter serial: A serial higher than that of any earlier state.
    /// - Throws: `.refused` if a machine's tags are incomplete or the network has an unknown mark.
    public init(_ cluster: ClusterIdentity, lineage: String, serial: Int, desired: Cluster, cloud: CloudObservation) throws {
        state = ClusterState(lineage: lineage, uid: cluster.uid, desired: desired)
        state.serial = serial
        state.network = cloud.network?.record
        let tags = cloud.network?.tags ?? [:]
        state.etcd = try NetworkMarks.etcd(tags, of: cluster.name)
        state.highWater = try NetworkMarks.highWater(tags, of: cluster.name)
        let listed = desired.spec.listedHosts
        let hosts = HostRecord.all(inTag: tags[Tag.hosts])
        state.formerHosts = hosts.filter { $0.status != .inUse }.nilIfEmpty
        for record in cloud.machines where !isFormer(record.name) {
            var entry = try Self.entry(record, of: cluster)
            if !listed.isEmpty {
                var host = listed[record.loginAddress] ?? desired.spec.withLoginDefaults(HostSpec(address: record.loginAddress))
                if host.zoneName != record.zone { host.zone = record.zone }
                // Trust the node address from the claim file, because the spec may be older or newer.
                if desired.spec.cloud.provider.traits.listsHosts,
                    !host.keeps(clusterAddress: record.address, network: desired.spec.cloud.hosts?.network)
                {
                    host.clusterAddress = record.address
                }
                entry.host = host
            }
            enter(entry)
        }
        // Without a quorum, nothing else names the control plane hosts that don't respond.
        for record in hosts where record.status == .inUse && state.machines[record.machine.name] == nil {
            enter(record.machine)
            if record.machine.host.flatMap({ listed[$0.address] }) == nil { lost.append(record.machine.name) }
        }
    }

    private func isFormer(_ machine: String) -> Bool { state.formerHosts?.contains { $0.machine.name == machine } == true }

    private static func entry(_ record: MachineRecord, of cluster: ClusterIdentity) throws -> MachineEntry {
        guard let pool = record.tags[Tag.pool], let podCIDR = record.tags[Tag.podCIDR].flatMap({ IPv4CIDR($0) }),
            let ordinal = Self.ordinal(record.name)
        else {
            throw SlipwayError(
                .refused, at: Address(.machine, record.name), doing: "rebuilding the state from tags",
                cause: "its pool or pod range tag is missing, or its name does not end in a number",
                hint: "if it does not belong to the cluster, remove the cluster's tags from it")
        }
        return MachineEntry(
            DesiredMachine(
                name: record.name, pool: pool, zone: record.zone, role: record.role, ordinal: ordinal, instanceType: record.instanceType,
                market: record.market, podCIDR: podCIDR), make: MachineTemplate(tags: record.tags),
            token: record.tags[Tag.token] ?? "\(cluster.uid)-\(record.name)", hostKeyFingerprint: record.tags[Tag.hostKey],
            providerID: record.providerID, address: record.address, accessAddress: record.accessAddress)
    }

    static func ordinal(_ name: String) -> Int? { name.split(separator: "-").last.flatMap { Int($0) } }

    /// Returns the pool in a name of the form `CLUSTER-POOL-ZONE-ORDINAL`.
    static func pool(inName name: String, cluster: String) -> String? {
        guard name.hasPrefix("\(cluster)-") else { return nil }
        return name.dropFirst(cluster.count + 1).split(separator: "-", omittingEmptySubsequences: false).dropLast(2).joined(separator: "-")
    }

    /// Keeps an outdated state's marks, for when the network's are lost with the control plane.
    public mutating func keepMarks(of old: ClusterState) {
        if state.etcd.isBehind(old.etcd) { state.etcd = old.etcd }
        state.highWater.merge(old.highWater) { max($0, $1) }
        state.formerHosts = state.formerHosts ?? old.formerHosts
        state.unmanagedReleases = old.unmanagedReleases
    }

    private mutating func enter(_ entry: MachineEntry) {
        state.machines[entry.name] = entry
        state.highWater[entry.pool] = max(state.highWater[entry.pool] ?? 0, entry.ordinal)
    }

    // MARK: Traces of lost machines

    /// Adds facts from nodes, machines and etcd members, in that order: lost machines must be known before releases are read, and a node
    /// has more details than an etcd member.
    public mutating func add(_ seen: Observation) {
        add(seen.cluster.nodes)
        addReleases(seen.hosts, nodes: seen.cluster.nodes)
        addIssuers(seen.hosts)
        if let members = ControlPlaneMembers.known(seen) { add(members) }
    }

    /// Adds entries for nodes whose machines the cloud no longer has.
    mutating func add(_ nodes: [NodeObservation]) {
        self.nodes = nodes
        let taken = Set(state.machines.values.compactMap(\.providerID))
        for node in nodes.sorted(by: { $0.name < $1.name }) where state.machines[node.name] == nil && !isFormer(node.name) {
            // Skip nodes that were joined manually.
            guard let pool = node.labels[DesiredNodes.poolLabel] else { continue }
            // A kubelet can change its node's labels, but not its name.
            guard pool == Self.pool(inName: node.name, cluster: state.name), let ordinal = Self.ordinal(node.name),
                let zone = node.labels[DesiredNodes.zoneLabel],
                let podCIDR = node.podCIDR.flatMap({ IPv4CIDR($0) }), let providerID = node.providerID, !taken.contains(providerID)
            else {
                // The next update deletes a node that was never admitted.
                if node.isAdmitted {
                    warnings.append("node \(node.name) has no machine, and lacks the details needed to replace it; remove it by hand")
                }
                continue
            }
            var entry = MachineEntry(
                DesiredMachine(
                    name: node.name, pool: pool, zone: zone, role: pool == MachineRole.controlPlanePool ? .controlPlane : .worker,
                    ordinal: ordinal, instanceType: node.labels[DesiredNodes.instanceTypeLabel] ?? "", podCIDR: podCIDR),
                token: "\(state.uid)-\(node.name)", providerID: providerID,
                address: node.addresses.lazy.compactMap { IPv4Address($0) }.first)
            // A host that is only unreachable keeps its identity. Its key is in the spec or in `known_hosts`.
            if let host = state.desired.spec.hosts(of: pool)?.first(where: { $0.clusterAddress ?? $0.address == entry.address }) {
                entry.host = host
                entry.hostKeyFingerprint = host.hostKey
                entry.accessAddress = host.address == entry.address ? nil : host.address
            } else {
                lost.append(node.name)
            }
            enter(entry)
        }
    }

    /// Records each machine's installed release, which can differ from the spec's during an upgrade.
    /// - Parameter nodes: The fallback for stopped or unreachable machines, which would otherwise be upgraded out of order.
    private mutating func addReleases(_ hosts: [String: HostObservation], nodes: [NodeObservation]) {
        var versions = hosts.compactMapValues { $0.facts?.binaries }
        for node in nodes where hosts[node.name]?.facts == nil && !lost.contains(node.name) {
            versions[node.name] = KubernetesVersion(node.kubeletVersion)
        }
        // A spec from before an upgrade would ask for a downgrade, which isn't possible. The control plane is upgraded first, so the
        // workers' releases count only if none of its own is known.
        let known = versions.filter { state.machines[$0.key] != nil }
        let newest = known.filter { state.machines[$0.key]?.role == .controlPlane }.values.max() ?? known.values.max()
        if let newest, let asked = state.desired.spec.kubernetesVersion, asked < newest {
            state.desired.spec.kubernetesVersion = newest
            warnings.append("machines have Kubernetes \(newest) already: the spec now names it instead of \(asked)")
        }
        for (name, version) in versions where version != state.desired.spec.kubernetesVersion { state.machines[name]?.version = version }
        // Assume that a worker with an unknown release isn't newer than the control plane.
        let held = state.heldVersion
        for (name, entry) in state.machines where entry.role == .worker && versions[name] == nil { state.machines[name]?.version = held }
    }

    /// Recovers earlier issuers and the progress of a switch from the API servers, because the spec names only one issuer.
    private mutating func addIssuers(_ hosts: [String: HostObservation]) {
        let controlPlane: [String] = hosts.keys.sorted().filter { state.machines[$0]?.role == .controlPlane }
        let servers: [HostFacts] = controlPlane.compactMap { hosts[$0]?.facts }.filter { $0.issuers != nil }
        guard let first = servers.first?.issuers else { return }
        let settled: [String] = servers.flatMap { $0.settledIssuers }
        let shared: [String] = first.filter { url in servers.allSatisfy { $0.issuers?.contains(url) == true } }
        let all: [String] = settled + shared + [TokenIssuer.inCluster]
        var stored = state.issuerRecord
        stored.accepted = all.uniqued()
        // The next plan records where the spec's issuer is published.
        let own: String? = TokenIssuer(state.desired.spec, uid: state.uid)?.url
        stored.providers = stored.accepted.filter { $0 != TokenIssuer.inCluster && $0 != own }
        if stored != state.issuerRecord { state.issuers = stored }
    }

    /// Adds entries for etcd members that have neither a machine nor a node. They count against the quorum until they are removed.
    mutating func add(_ members: [EtcdFacts.Member]) {
        for member in members.sorted(by: { $0.name < $1.name }) where !member.name.isEmpty && state.machines[member.name] == nil {
            let pool = MachineRole.controlPlanePool
            let prefix = "\(state.name)-\(pool)-"
            guard member.name.hasPrefix(prefix), let ordinal = Self.ordinal(member.name), let podCIDR = freeRange else {
                warnings.append("etcd has a member \(member.name) that is not a machine of the cluster")
                continue
            }
            let zones = state.desired.spec.controlPlane.zones
            let zone = zones.first { member.name.hasPrefix("\(prefix)\($0.split(separator: "-").last ?? "")-") } ?? zones.first ?? ""
            enter(
                MachineEntry(
                    DesiredMachine(
                        name: member.name, pool: pool, zone: zone, role: .controlPlane, ordinal: ordinal,
                        instanceType: state.desired.spec.controlPlane.instanceType, podCIDR: podCIDR), token: "\(state.uid)-\(member.name)",
                    providerID: "lost:\(member.name)"))
            lost.append(member.name)
        }
    }

    private var freeRange: IPv4CIDR? {
        var ranges = PodRanges(range: state.desired.spec.network.podCIDR, taken: Set(state.machines.values.map(\.podCIDR)))
        return try? ranges.take()
    }
}
