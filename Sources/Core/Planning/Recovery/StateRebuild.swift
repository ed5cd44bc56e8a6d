import Bootstrap
public import ClusterModel

/// Rebuilds a lost state from what the cluster says of itself: the cloud's tags first, then its nodes and etcd's members.
/// Pure, like all of planning.
public struct StateRebuild: Sendable {
    public private(set) var state: ClusterState
    /// Machines that nobody has any more, though their nodes or members are still there: the next update replaces them.
    public private(set) var lost: [String] = []
    /// What could not be read from anything.
    public private(set) var remarks: [String] = []

    /// From tags alone.
    /// - Parameters:
    ///   - serial: higher than that of any state before.
    /// - Throws: `.refused` for a machine whose tags do not say what it is, and for a mark on the network that is not known.
    public init(_ cluster: ClusterIdentity, lineage: String, serial: Int, desired: Cluster, cloud: CloudObservation) throws {
        state = ClusterState(lineage: lineage, uid: cluster.uid, desired: desired)
        state.serial = serial
        state.network = cloud.network?.record
        let tags = cloud.network?.tags ?? [:]
        state.etcd = try NetworkMarks.etcd(tags, of: cluster.name)
        state.highWater = try NetworkMarks.highWater(tags, of: cluster.name)
        let listed = desired.spec.listedHosts
        for record in cloud.machines {
            var entry = try Self.entry(record, of: cluster)
            if !listed.isEmpty {
                var host = listed[record.loginAddress] ?? desired.spec.withWholeLogin(HostSpec(address: record.loginAddress))
                if host.zoneName != record.zone { host.zone = record.zone }
                // The receipt knows the node's address. The spec may be older or newer than that.
                if desired.spec.cloud.provider.traits.listsHosts,
                    !host.keeps(clusterAddress: record.address, network: desired.spec.cloud.hosts?.network)
                {
                    host.clusterAddress = record.address
                }
                entry.host = host
            }
            enter(entry)
        }
    }

    private static func entry(_ record: MachineRecord, of cluster: ClusterIdentity) throws -> MachineEntry {
        guard let pool = record.tags[Tag.pool], let podCIDR = record.tags[Tag.podCIDR].flatMap({ IPv4CIDR($0) }),
            let ordinal = Self.ordinal(record.name)
        else {
            throw SlipwayError(
                .refused, at: Address(.machine, record.name), doing: "rebuilding the state from tags",
                cause: "its tags do not say its pool and its pod range, or its name ends with no number",
                hint: "nothing is guessed: if it does not belong to the cluster, take the cluster's tags off it")
        }
        return MachineEntry(
            MachineDesign(
                name: record.name, pool: pool, zone: record.zone, role: record.role, ordinal: ordinal, instanceType: record.instanceType,
                market: record.market, podCIDR: podCIDR), make: MachineMake(tags: record.tags),
            token: record.tags[Tag.token] ?? "\(cluster.uid)-\(record.name)", hostKeyFingerprint: record.tags[Tag.hostKey],
            providerID: record.providerID, address: record.address, accessAddress: record.accessAddress)
    }

    static func ordinal(_ name: String) -> Int? { name.split(separator: "-").last.flatMap { Int($0) } }

    private mutating func enter(_ entry: MachineEntry) {
        state.machines[entry.name] = entry
        state.highWater[entry.pool] = max(state.highWater[entry.pool] ?? 0, entry.ordinal)
    }

    // MARK: What is left of machines that are gone

    /// What nodes, machines and etcd's members say, in this order: a machine that is gone tells nothing of its release, and its node
    /// says more of it than its member does.
    public mutating func add(_ seen: Observation) {
        add(seen.cluster.nodes)
        addReleases(seen.hosts, nodes: seen.cluster.nodes)
        addIssuers(seen.hosts)
        if let members = ControlPlaneMembers.known(seen) { add(members) }
    }

    /// Nodes whose machines their cloud no longer has.
    mutating func add(_ nodes: [NodeObservation]) {
        let taken = Set(state.machines.values.compactMap(\.providerID))
        for node in nodes.sorted(by: { $0.name < $1.name }) where state.machines[node.name] == nil {
            // Of somebody else, who joined it by hand.
            guard let pool = node.labels[NodeDesigns.poolLabel] else { continue }
            guard let ordinal = Self.ordinal(node.name), let zone = node.labels[NodeDesigns.zoneLabel],
                let podCIDR = node.podCIDR.flatMap({ IPv4CIDR($0) }), let providerID = node.providerID, !taken.contains(providerID)
            else {
                remarks.append("node \(node.name) has no machine, and does not say enough of itself to be replaced; remove it by hand")
                continue
            }
            var entry = MachineEntry(
                MachineDesign(
                    name: node.name, pool: pool, zone: zone, role: pool == MachineRole.controlPlanePool ? .controlPlane : .worker,
                    ordinal: ordinal, instanceType: node.labels[NodeDesigns.instanceTypeLabel] ?? "", podCIDR: podCIDR),
                token: "\(state.uid)-\(node.name)", providerID: providerID,
                address: node.addresses.lazy.compactMap { IPv4Address($0) }.first)
            // A host that is only silent stays the machine that it was. Its line or `known_hosts` has its key.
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

    /// What machines say of themselves: in the middle of an upgrade some have another release than the spec names.
    /// - Parameter nodes: say it for those that are stopped or silent, which would get the spec's release out of turn.
    private mutating func addReleases(_ hosts: [String: HostObservation], nodes: [NodeObservation]) {
        var versions = hosts.compactMapValues { $0.facts?.binaries }
        for node in nodes where hosts[node.name]?.facts == nil && !lost.contains(node.name) {
            versions[node.name] = KubernetesVersion(node.kubeletVersion)
        }
        // A spec from before an upgrade asks for a way back, and there is none.
        let newest = versions.filter { state.machines[$0.key] != nil }.values.max()
        if let newest, let asked = state.desired.spec.kubernetesVersion, asked < newest {
            state.desired.spec.kubernetesVersion = newest
            remarks.append("machines have Kubernetes \(newest) already: the spec now names it instead of \(asked)")
        }
        for (name, version) in versions where version != state.desired.spec.kubernetesVersion { state.machines[name]?.version = version }
        // A worker of which nothing is known is not ahead of the control plane.
        let held = state.heldVersion
        for (name, entry) in state.machines where entry.role == .worker && versions[name] == nil { state.machines[name]?.version = held }
    }

    /// The spec names one issuer. API servers know the earlier ones, too, and how far a switch has come.
    private mutating func addIssuers(_ hosts: [String: HostObservation]) {
        let servers: [HostFacts] = hosts.keys.sorted().compactMap { hosts[$0]?.facts }.filter { $0.issuers != nil }
        guard let first = servers.first?.issuers else { return }
        let settled: [String] = servers.flatMap { $0.settledIssuers }
        let shared: [String] = first.filter { url in servers.allSatisfy { $0.issuers?.contains(url) == true } }
        let all: [String] = settled + shared + [TokenIssuer.inCluster]
        var note = state.issuerNote
        note.accepted = []
        for url in all where !note.accepted.contains(url) { note.accepted.append(url) }
        // The next plan notes where the spec's own is published.
        let own: String? = TokenIssuer(state.desired.spec, uid: state.uid)?.url
        note.providers = note.accepted.filter { $0 != TokenIssuer.inCluster && $0 != own }
        if note != state.issuerNote { state.issuers = note }
    }

    /// Members of etcd whose machines, and nodes, are gone: they count against the quorum until they leave.
    mutating func add(_ members: [EtcdFacts.Member]) {
        for member in members.sorted(by: { $0.name < $1.name }) where !member.name.isEmpty && state.machines[member.name] == nil {
            let pool = MachineRole.controlPlanePool
            let prefix = "\(state.name)-\(pool)-"
            guard member.name.hasPrefix(prefix), let ordinal = Self.ordinal(member.name), let podCIDR = freeRange else {
                remarks.append("etcd has a member \(member.name) that is not a machine of the cluster")
                continue
            }
            let zones = state.desired.spec.controlPlane.zones
            let zone = zones.first { member.name.hasPrefix("\(prefix)\($0.split(separator: "-").last ?? "")-") } ?? zones.first ?? ""
            enter(
                MachineEntry(
                    MachineDesign(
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
