import Bootstrap
public import ClusterModel
public import Foundation

extension SimulatedWorld {
    public struct Network: Codable, Sendable, Equatable {
        public var cluster: ClusterIdentity
        public var record: NetworkRecord
        public var isUp: Bool
        public var tags: [String: String]
        /// Machine name by pod range.
        public var routes: [String: String] = [:]
        /// The machines that the API's endpoint leads to, sorted; nil for a network without one.
        public var endpointMachines: [String]?
        /// Whether it has neither an endpoint nor a shared address.
        var isOnHosts: Bool?
        /// As `CloudObservation.Network.parts`.
        public var parts: [String: String]?
        /// Nodes have no address outside: logins to them lead through a bastion.
        public var isPrivate: Bool?
        public var nodes: [NodeObservation] = []
        public var pods: [PodObservation] = []
        public var budgets: [Budget] = []
        /// When pods that start are ready, and those that end are gone, by uid.
        var podTimes: [String: Date]?
        /// How many pods were ever made.
        public var podsMade = 0
        /// By `KIND/NAMESPACE/NAME`, or `KIND/NAME` where the kind has no namespaces.
        public var objects: [String: JSONValue] = [:]
        /// The same as they were when Slipway last applied them.
        var appliedObjects: [String: JSONValue]?
        /// It stands for a real cluster whose objects nobody has read: any namespace may be there.
        var hasUnseenObjects: Bool?
        public var boundVolumes: [BoundVolume]?
        public var etcd = SimulatedEtcd()
        /// What its API servers count.
        public var metrics: String?
        /// Why the API refuses to create pods.
        public var podRefusal: String?
        /// The users whose role bindings were deleted.
        public var unauthorizedUsers: [String]?
    }

    /// A budget and how many of its pods must stay ready.
    public struct Budget: Codable, Sendable, Equatable {
        public var budget: DisruptionBudget
        public var minAvailable: Int
    }

    public struct Machine: Codable, Sendable, Equatable {
        public var cluster: ClusterIdentity
        public var record: MachineRecord
        public var files: [String: SimulatedFile] = [:]
        public var services: [NodeService: String] = [:]
        public var enabled: Set<NodeService> = []
        /// The release that kubelet was started with: it goes on with that, whatever becomes of the file.
        public var kubeletRelease: String?
        public var hasEtcdData = false
        /// Its member's number in `Network.etcd`, once it has started.
        public var etcdID: UInt64?
        /// By how many revisions its member is behind the others.
        public var etcdLag: Int?
        /// Whether its member has found a quorum since it started. Before, it answers nobody; afterwards it goes on without one.
        var hasFoundQuorum: Bool?
        public var damagedFiles: Set<String> = []
        public var specDigest: String?
        /// In seconds since 1970.
        public var certificatesUntil: Int?
        /// From when on nobody takes the certificates of its etcd and its API server; nil for as long as anybody looks.
        public var servesUntil: Date?
        /// Whether kubelet, which renews its own certificate while it runs, was off for as long as that lasts.
        public var hasOldKubeletClient: Bool?
        /// The notes of the last delivery: which secrets it was made with, and the release of Slipway.
        public var secrets: String?
        public var release: String?
        public var hasPauseImage = false
        /// Those of add-ons.
        public var images: Set<String>?
        /// What it keeps for the day on which the state store is lost, with its digest; in no file.
        public var recoveryKit = InMemory<Secret>()
        public var recoveryDigest: String?
        public var boots = 1
        /// Set to make logins fail: a machine that hangs.
        public var hangs = false
        /// Faults that only a probe can find.
        public var faults: Set<HiddenFault>?
        /// Fingerprint of the host key that it serves; nil for the one in its tag.
        public var servedHostKey: String?
        /// A host key of its own that is not in use yet, as its public half.
        public var stagedHostKey: String?
        /// The one of its own that is.
        public var ownHostKey: String?
        /// When it lets the first one in, if it did not at once.
        public var bootedAt: Date?
        /// When a unit is healthy that was started, if it was not at once.
        public var healthyAt: [NodeService: Date] = [:]
        /// When its node is ready.
        public var joinedAt: Date?
    }

    /// A value that is not written into the world's file: then it is gone with its process.
    public struct InMemory<Value: Sendable & Equatable>: Codable, Sendable, Equatable {
        public var value: Value?

        public init(_ value: Value? = nil) { self.value = value }
        public init(from decoder: any Decoder) throws { value = nil }
        public func encode(to encoder: any Encoder) throws {
            var container = encoder.singleValueContainer()
            try container.encode(value != nil)
        }
    }

    public struct Contents: Codable, Sendable, Equatable {
        /// By the cluster's uid.
        public var networks: [String: Network] = [:]
        /// By name. A cloud may have several of one name, and each after the first has a longer key.
        public var machines: [String: Machine] = [:]
        /// Every machine that was ever made, in order.
        public var made: [String] = []
        /// Hosts that fail the checks before a claim.
        public var unfitHosts: [IPv4Address]?
        /// Hosts that are copies of one disk. Each passes the checks alone.
        public var clonedHosts: [IPv4Address]?
        /// What the asset source lists for each of its releases.
        public var mirrorVersions: MirrorVersions?
        /// Binaries that reject a flag, as `VERSION/NAME`.
        public var incompatibleBinaries: [String]?
        /// What copies of etcd's data hold, by name.
        var copies: [String: SimulatedWorld.ObjectsOfEtcd]?
        /// What the cloud looked like before each of the last changes, for readers that are behind.
        var earlier: [Earlier] = []
        var index = ContentsIndex()

        public init() {}
    }

    struct Earlier: Codable, Sendable, Equatable {
        /// When it ceased to look so.
        var until: Date
        var networks: [String: Network]
        var machines: [String: Machine]
    }
}

extension SimulatedWorld.Contents {
    func controlPlane(_ cluster: ClusterIdentity) -> [SimulatedWorld.Machine] { machines(.controlPlane, of: cluster) }

    /// Keeps how the cloud looks for those who read it later than now.
    mutating func remember(at now: Date, lag: Double) {
        guard lag > 0 else { return }
        earlier.removeAll { $0.until.addingTimeInterval(lag) <= now }
        earlier.append(SimulatedWorld.Earlier(until: now, networks: networks, machines: machines))
    }

    /// What the cloud says of a cluster: the truth of `lag` seconds ago.
    /// - Parameter names: the machines to include, or nil for all.
    func observation(of cluster: ClusterIdentity, only names: Set<String>? = nil, now: Date, lag: Double) -> CloudObservation {
        let past = lag > 0 ? earlier.first { $0.until.addingTimeInterval(lag) > now } : nil
        let network = (past?.networks ?? networks)[cluster.uid]
        let all = past?.machines ?? machines
        let machines = (names?.compactMap { all[$0] } ?? Array(all.values)).filter { $0.cluster == cluster }.map(\.record).sorted {
            $0.name < $1.name
        }
        // Nodes on hosts reach every API server by themselves.
        let isOnHosts = network?.isOnHosts == true
        return CloudObservation(
            network: network.map { .init(record: $0.record, isUp: $0.isUp, tags: $0.tags, parts: $0.parts) },
            machines: machines, routes: network?.routes ?? [:],
            endpointMachines: isOnHosts ? machines.filter { $0.role == .controlPlane }.map(\.name) : network?.endpointMachines)
    }
}

extension SimulatedWorld.Machine {
    mutating func halt() {
        record.status = .stopped
        for service in services.keys { services[service] = "inactive" }
    }

    /// Where it is reached from outside since its last boot: another address after each.
    var accessAddress: IPv4Address { IPv4Address(rawValue: 0xC633_0000 + (record.address.rawValue & 0xFF) << 8 + UInt32(boots & 0xFF)) }

    /// What is enabled starts with the machine.
    mutating func boot(_ moment: Moment) {
        record.status = .running
        boots += 1
        if record.accessAddress != nil { record.accessAddress = accessAddress }
        bootedAt = moment.end(of: .boot, record.name)
        for service in services.keys { services[service] = "inactive" }
        for service in NodeService.allCases where enabled.contains(service) && services[service] != nil { activate(service, moment) }
    }

    /// The unit starts, and is healthy after its time.
    mutating func activate(_ service: NodeService, _ moment: Moment) {
        if services[service] != "active" {
            if service == .etcd { hasFoundQuorum = nil }
            if service == .kubelet { kubeletRelease = binariesVersion }
            healthyAt[service] = moment.end(
                of: .start(of: service), "\(service.rawValue) on \(record.name)", from: bootedAt.map { max($0, moment.now) })
            if service == .kubelet { joinedAt = moment.end(of: .join, record.name, from: healthyAt[service]) }
        }
        services[service] = "active"
        enabled.insert(service)
        if service == .kubelet {
            // It continues with what it was given first, and rotates that by itself.
            let own = "\(NodePaths.kubeletPKI)/kubelet-client-current.pem"
            files[own] = files[own] ?? files["\(NodePaths.kubeletPKI)/kubelet-client-initial.pem"]
        }
    }

    func isHealthy(_ service: NodeService, _ moment: Moment) -> Bool {
        guard services[service] == "active", moment.isPast(healthyAt[service]) else { return false }
        return ![.etcd, .apiserver].contains(service) || servesUntil.map { $0 > moment.now } ?? true
    }

    /// Whether its member of etcd answers, be it without a quorum.
    func answersEtcdctl(_ moment: Moment) -> Bool { isHealthy(.etcd, moment) && hasFoundQuorum == true }

    /// As systemd has it.
    func status(of service: NodeService, _ moment: Moment) -> String? {
        guard services[service] == "active" else { return services[service] }
        return (service == .etcd ? answersEtcdctl(moment) : moment.isPast(healthyAt[service])) ? "active" : "activating"
    }
}
