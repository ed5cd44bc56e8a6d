/// The hosts that a cluster has or may claim. No API lists them, so they come from the spec and the state.
public struct HostInventory: Sendable, Hashable {
    /// A host that is recorded as a machine in the state.
    public struct Member: Sendable, Hashable {
        public var definition: DesiredMachine
        /// The host's entry in the spec, or its last known entry if that was removed.
        public var host: HostSpec
        /// The address at which other hosts reach this one. Nil until the host is claimed.
        public var address: IPv4Address?
        /// The `SHA256:...` fingerprint of the host key at the time of the claim.
        public var hostKey: String?

        public init(definition: DesiredMachine, host: HostSpec, address: IPv4Address? = nil, hostKey: String? = nil) {
            self.definition = definition
            self.host = host
            self.address = address
            self.hostKey = hostKey
        }
    }

    public var settings: HostsCloudSpec
    public var network: NetworkSpec
    /// The proxy for installing packages on the hosts.
    public var proxy: ProxyEnvironment?
    /// Whether the spec has the add-on that enforces network policies.
    public var enforcesNetworkPolicies = false
    /// The hosts in the spec by address, with login defaults filled in.
    public var listed: [IPv4Address: HostSpec]
    /// The addresses of the hosts that the spec lists for the control plane.
    public var controlPlane: Set<IPv4Address> = []
    public private(set) var removal = HostRemoval()
    /// Whether the cluster's DNS forwards queries to the hosts' name servers.
    public var forwardsDNS = false
    /// Whether the hosts close the cluster's ports to everyone else. A cluster that has no state yet will, unless its spec says no.
    public var closesPorts = false
    /// The ranges that may reach the API besides the cluster itself, if the ports are closed. Empty allows everyone.
    public var apiSources: [IPv4CIDR] = []
    /// The ports that the cluster may scrape on the control plane and on workers.
    public var metricsPorts: [MachineRole: [Int]] = [:]
    /// The state's highest ordinals, by pool.
    public var highWater: [String: Int] = [:]
    /// The cluster, or nil if there is no state. Only the hosts themselves then record which cluster they belong to.
    public var cluster: ClusterIdentity?
    /// The members by machine name.
    public var members: [String: Member] = [:]
    /// The hosts that were removed and not cleaned yet, by the name of their former machine.
    public var removed: [String: Member] = [:]
    /// Whether the user confirmed that unresponsive hosts are gone for good, although the spec lists them.
    public var forgetsUnreachableHosts = false
    /// Whether an observation without a state skips unresponsive hosts. Skipped hosts are not treated as deleted.
    public var skipsUnreachableHosts = false

    /// Whether every host must respond. Without a state, an unresponsive machine would be mistaken for a deleted one.
    public var requiresAllResponses: Bool { cluster == nil && !forgetsUnreachableHosts && !skipsUnreachableHosts }

    /// Creates an empty inventory.
    public init() {
        settings = HostsCloudSpec()
        network = NetworkSpec(podCIDR: SpecDefaults.podCIDR, serviceCIDR: SpecDefaults.serviceCIDR)
        listed = [:]
    }

    /// Returns nil if the spec is for another cloud.
    public init?(_ spec: ClusterSpec, state: ClusterState? = nil) {
        guard let settings = spec.cloud.hosts else { return nil }
        self.settings = settings
        network = spec.network
        proxy = ProxyEnvironment(spec)
        enforcesNetworkPolicies = spec.addons?.contains { $0.name == AddonSpec.networkPolicies } ?? false
        listed = spec.listedHosts
        controlPlane = Set((spec.controlPlane.hosts ?? []).map(\.address))
        removal = HostRemoval(spec)
        forwardsDNS = spec.lists(addon: AddonSpec.dns) || state == nil && spec.hasDefaultAddons
        closesPorts = settings.firewall ?? (state == nil)
        apiSources = spec.access.api
        for role in MachineRole.nodeRoles where spec.exposesMetrics { metricsPorts[role] = spec.metricsPorts(on: role) }
        highWater = state?.highWater ?? [:]
        cluster = state?.identity
        for entry in (state?.followingHosts(of: spec).machines ?? [:]).values {
            guard var member = Member(entry) else { continue }
            member.host = listed[member.host.address] ?? member.host
            members[entry.name] = member
        }
        for record in state?.formerHosts(following: spec) ?? [] where record.status == .removed {
            removed[record.machine.name] = Member(record.machine)
        }
    }
}

extension ClusterState {
    /// The location of the cluster's cloud.
    public var place: CloudLocation { place(towards: desired) }

    /// Returns the location of the cluster's cloud while the cluster is updated to another spec.
    public func place(towards desired: Cluster) -> CloudLocation {
        var place = desired.spec.cloud.place
        place.inventory = HostInventory(desired.spec, state: self)
        return place
    }

    /// Saves each host's login in its machine entry, because a host is cleaned up after it has been removed from the spec.
    mutating func keepLogins(of new: Cluster) {
        machines = followingHosts(of: new.spec).machines
        formerHosts = formerHosts(following: new.spec)
        let listed = new.spec.listedHosts
        for (name, entry) in machines {
            guard let line = entry.host.flatMap({ listed[$0.address] }) else { continue }
            machines[name]?.host?.login = line.login
            machines[name]?.host?.name = line.name
            machines[name]?.host?.hostKey = line.hostKey ?? entry.host?.hostKey
        }
    }
}

extension ClusterSpec {
    /// The location of the cluster's cloud, for use while there is no state.
    public var place: CloudLocation {
        var place = cloud.place
        place.inventory = HostInventory(self)
        return place
    }
}
