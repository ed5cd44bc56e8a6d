/// The hosts that a cluster has or may get. No service lists them, so spec and state have to.
public struct HostInventory: Sendable, Hashable {
    /// A machine of the state.
    public struct Member: Sendable, Hashable {
        public var design: MachineDesign
        /// Its line in the spec; the last one where that is gone.
        public var host: HostSpec
        /// Where the other hosts reach it; nil until it is claimed.
        public var address: IPv4Address?
        /// `SHA256:...` of the host key that it was claimed with.
        public var hostKey: String?

        public init(design: MachineDesign, host: HostSpec, address: IPv4Address? = nil, hostKey: String? = nil) {
            self.design = design
            self.host = host
            self.address = address
            self.hostKey = hostKey
        }
    }

    public var settings: HostsCloudSpec
    public var network: NetworkSpec
    /// By address, each with its whole login.
    public var listed: [IPv4Address: HostSpec]
    /// Nil where there is no state: only the hosts say then whose they are.
    public var cluster: ClusterIdentity?
    /// By machine name.
    public var members: [String: Member] = [:]
    /// The person's word that hosts which do not answer are gone, though the spec lists them.
    public var forgetsSilentHosts = false
    /// Whether a look without a state is satisfied with the hosts that answer. Nothing is taken for gone by that.
    public var passesOverSilentHosts = false

    /// Without a state nobody knows whether a silent host is a machine. It would be taken for gone.
    public var needsEveryAnswer: Bool { cluster == nil && !forgetsSilentHosts && !passesOverSilentHosts }

    /// Of no hosts at all.
    public init() {
        settings = HostsCloudSpec()
        network = NetworkSpec(podCIDR: SpecDefaults.podCIDR, serviceCIDR: SpecDefaults.serviceCIDR)
        listed = [:]
    }

    /// Nil for a spec of another cloud.
    public init?(_ spec: ClusterSpec, state: ClusterState? = nil) {
        guard let settings = spec.cloud.hosts else { return nil }
        self.settings = settings
        network = spec.network
        listed = spec.listedHosts
        cluster = state?.identity
        for entry in (state?.followingHosts(of: spec).machines ?? [:]).values {
            guard var member = Member(entry) else { continue }
            member.host = listed[member.host.address] ?? member.host
            members[entry.name] = member
        }
    }
}

extension ClusterState {
    /// Where its cloud is asked.
    public var place: CloudPlace { place(towards: desired) }

    /// The same while it is brought to another spec.
    public func place(towards desired: Cluster) -> CloudPlace {
        var place = desired.spec.cloud.place
        place.inventory = HostInventory(desired.spec, state: self)
        return place
    }

    /// A host is cleaned after its line is gone, so each machine keeps the last line that it had.
    mutating func keepLogins(of new: Cluster) {
        machines = followingHosts(of: new.spec).machines
        let listed = new.spec.listedHosts
        for (name, entry) in machines {
            guard let line = entry.host.flatMap({ listed[$0.address] }) else { continue }
            machines[name]?.host?.login = line.login
            machines[name]?.host?.hostKey = line.hostKey ?? entry.host?.hostKey
        }
    }
}

extension ClusterSpec {
    /// Where its cloud is asked while there is no state.
    public var place: CloudPlace {
        var place = cloud.place
        place.inventory = HostInventory(self)
        return place
    }
}
