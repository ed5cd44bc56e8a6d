import Bootstrap
public import ClusterModel
public import Foundation

extension Simulator {
    public struct Network: Codable, Sendable, Equatable {
        public var cluster: ClusterIdentity
        public var record: NetworkRecord
        public var isUp: Bool
        public var tags: [String: String]
        /// Machine name by pod range.
        public var routes: [String: String] = [:]
        /// The sorted names of the machines behind the API endpoint, or nil if the network has no endpoint.
        public var endpointMachines: [String]?
        /// The machine that has the floating address, if the network has one.
        public var addressHolder: String?
        /// Whether the cluster runs on user-provided hosts, with neither an endpoint nor a shared address.
        var isOnHosts: Bool?
        /// The condition of user-provided hosts whose machines are lost or removed, by machine name.
        public var hostConditions: [String: HostCondition]?
        /// The paths that have data on each machine's user-provided host, by machine name.
        public var volumeData: [String: [String]]?
        /// The folders of volumes that pods write to and moves copy, by machine name and path.
        public var volumeFolders: [String: [String: VolumeFolder]]?
        /// The number of writes that pods have made to each claim of `addVolume`.
        var acknowledgedWrites: [String: Int]?
        /// The value for `CloudObservation.Network.parts`.
        public var parts: [String: String]?
        /// Whether nodes lack public addresses, so that logins go through a bastion.
        public var isPrivate: Bool?
        public var nodes: [NodeObservation] = []
        public var pods: [PodObservation] = []
        public var budgets: [Budget] = []
        /// The time at which each starting pod becomes ready or each terminating pod is deleted, by UID.
        var podTimes: [String: Date]?
        var storedWorkloads: [String: Workload]?
        var storedPodRuntime: PodRuntime?
        /// The total number of pods ever created.
        public var podsMade = 0
        var volumesMade: Int?
        /// The API objects by `KIND/NAMESPACE/NAME`, or by `KIND/NAME` for cluster-scoped kinds.
        public var objects: [String: JSONValue] = [:]
        /// The objects as Slipway last applied them.
        var appliedObjects: [String: JSONValue]?
        /// Whether this mirrors a real cluster whose objects weren't read, so that any namespace may exist.
        var hasUnseenObjects: Bool?
        public var boundVolumes: [BoundVolume]?
        public var etcd = SimulatedEtcd()
        /// The API servers' metrics output.
        public var metrics: String?
        /// Why the API refuses to create pods.
        public var podRefusal: String?
        /// The zones of each load balancer that a Service has, by its name.
        public var serviceBalancerZones: [String: Set<String>]?
        /// The users whose role bindings were deleted.
        public var unauthorizedUsers: [String]?
        /// The ports that refuse connections, as `HOST:PORT`.
        public var closedPorts: [String]?

        /// The workloads by name.
        public var workloads: [String: Workload] {
            get { storedWorkloads ?? [:] }
            set { storedWorkloads = newValue.isEmpty ? nil : newValue }
        }

        var podRuntime: PodRuntime {
            get { storedPodRuntime ?? PodRuntime() }
            set { storedPodRuntime = newValue == PodRuntime() ? nil : newValue }
        }
    }

    /// A disruption budget and the number of its pods that must stay ready.
    public struct Budget: Codable, Sendable, Equatable {
        public var budget: DisruptionBudget
        public var minAvailable: Int
    }

    public struct Machine: Codable, Sendable, Equatable {
        public var cluster: ClusterIdentity
        public var record: MachineRecord
        public var files: [String: SimulatedFile] = [:]
        /// The paths in `files` that come from the spec's `files`.
        var userFiles: Set<String>?
        public var services: [NodeService: ServiceState] = [:]
        public var enabled: Set<NodeService> = []
        /// The release that kubelet was started with. It keeps running that release even if the binary changes.
        public var kubeletRelease: String?
        /// The limit in kubelet's configuration file, and the one that kubelet was started with.
        var configuredMaxPods: Int?
        var maxPods: Int?
        public var hasEtcdData = false
        /// The ID of its member in `Network.etcd`, once started.
        public var etcdID: UInt64?
        /// The number of revisions by which its etcd member lags behind the others.
        public var etcdLag: Int?
        /// Whether its etcd member has found a quorum since starting. It responds only from then on, even if the quorum is lost again.
        var hasFoundQuorum: Bool?
        public var damagedFiles: Set<String> = []
        public var specDigest: String?
        /// The earliest certificate expiry as a Unix time.
        public var certificatesUntil: Int?
        /// When its etcd and API server certificates stop being accepted, or nil if they never do.
        public var servesUntil: Date?
        /// Whether kubelet was stopped for so long that its self-renewed client certificate expired.
        public var hasOldKubeletClient: Bool?
        /// The secrets mark and the Slipway release recorded by the last delivery.
        public var secrets: String?
        public var release: String?
        /// The user's settings that the last delivery recorded: their encoded summary, and the settings themselves.
        public var settingsSummary: String?
        public var settings: String?
        /// If set, services crash in a loop until the previous settings are restored, and this counts their restarts.
        public var crashes: Int?
        /// The first line of each setup script that has run, oldest first.
        public var setupRuns: [String]?
        public var hasPauseImage = false
        /// The imported add-on images.
        public var images: Set<String>?
        /// The recovery bundle, which is never written to a file, and its digest.
        public var recoveryBundle = InMemory<Secret>()
        public var recoveryDigest: String?
        public var boots = 1
        /// The packages that have an upgrade. One whose name starts with `linux-image` needs a reboot, and `broken` fails to install.
        public var upgrades: [String]?
        public var needsReboot: Bool?
        /// Whether the machine hangs, which makes logins fail.
        public var hangs = false
        /// Faults that only a probe can find.
        public var faults: Set<HiddenFault>?
        /// The fingerprint of the host key that it presents, or nil for the one in its tag.
        public var servedHostKey: String?
        /// The public half of a self-generated host key that isn't active yet.
        public var stagedHostKey: String?
        /// The public half of the active self-generated host key.
        public var ownHostKey: String?
        /// When it starts accepting logins, or nil if it does so immediately.
        public var bootedAt: Date?
        /// When each started unit becomes healthy. Units without an entry are healthy immediately.
        public var healthyAt: [NodeService: Date] = [:]
        /// When its node becomes ready.
        public var joinedAt: Date?
        /// When Kubernetes notices that kubelet isn't running, or nil if it does so immediately. Until then, the node and its pods keep
        /// their status, and the pods serve.
        public var seemsReadyUntil: Date?
    }

    /// A value that isn't saved to the simulator's file, so it is lost when the process exits.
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
        /// The networks by cluster UID.
        public var networks: [String: Network] = [:]
        /// The machines by name. A cloud allows duplicate names, so each duplicate has a `+` appended to its key.
        public var machines: [String: Machine] = [:]
        /// The names of all machines ever created, in order.
        public var made: [String] = []
        /// Hosts that fail the checks before a claim.
        public var unfitHosts: [IPv4Address]?
        /// Hosts that are copies of one disk. Each passes the checks alone.
        public var clonedHosts: [IPv4Address]?
        /// Instance types that existing machines keep, but that no other machine can get.
        public var withdrawnTypes: [String]?
        /// The component versions that the asset source lists for each of its releases.
        public var mirrorVersions: MirrorVersions?
        /// Binaries that reject a flag, as `VERSION/NAME`.
        public var incompatibleBinaries: [String]?
        /// The contents of etcd backups, by name.
        var copies: [String: Simulator.EtcdObjects]?
        /// Snapshots from before each recent change, which serve lagging reads.
        var earlier: [CloudSnapshot] = []
        var index = ContentsIndex()

        public init() {}
    }

    struct CloudSnapshot: Codable, Sendable, Equatable {
        /// When the snapshot stopped being current.
        var until: Date
        var networks: [String: Network]
        var machines: [String: Machine]
    }
}

extension Simulator.Contents {
    func controlPlane(_ cluster: ClusterIdentity) -> [Simulator.Machine] { machines(.controlPlane, of: cluster) }

    /// Saves a snapshot of the cloud for lagging reads.
    mutating func remember(at now: Date, lag: Double) {
        guard lag > 0 else { return }
        earlier.removeAll { $0.until.addingTimeInterval(lag) <= now }
        earlier.append(Simulator.CloudSnapshot(until: now, networks: networks, machines: machines))
    }

    /// Returns the cluster as it was `lag` seconds ago.
    /// - Parameter names: the machines to include, or nil for all.
    func observation(of cluster: ClusterIdentity, only names: Set<String>? = nil, includesRoutes: Bool = true, now: Date, lag: Double)
        -> CloudObservation
    {
        let past = lag > 0 ? earlier.first { $0.until.addingTimeInterval(lag) > now } : nil
        let network = (past?.networks ?? networks)[cluster.uid]
        let all = past?.machines ?? machines
        let machines = (names?.compactMap { all[$0] } ?? Array(all.values)).filter { $0.cluster == cluster }.map(\.record).sorted {
            $0.name < $1.name
        }
        // Nodes on hosts connect to every API server directly.
        let isOnHosts = network?.isOnHosts == true
        // Like the real providers, keep a route to a lost machine but don't report it.
        let routes = (includesRoutes ? network?.routes.filter { all.keys.contains($0.value) } : nil) ?? [:]
        var observation = CloudObservation(
            network: network.map { .init(record: $0.record, isUp: $0.isUp, tags: $0.tags, parts: $0.parts) },
            machines: machines, routes: routes,
            endpointMachines: isOnHosts ? machines.filter { $0.role == .controlPlane }.map(\.name) : network?.endpointMachines)
        observation.addressHolder = network?.addressHolder.flatMap { all[$0]?.record.name }
        observation.hostConditions = network?.hostConditions?.nilIfEmpty
        return observation
    }
}

extension Simulator.Machine {
    mutating func halt() {
        record.status = .stopped
        for service in services.keys { services[service] = .inactive }
    }

    /// The public address, which changes with every boot.
    var accessAddress: IPv4Address { IPv4Address(rawValue: 0xC633_0000 + (record.address.rawValue & 0xFF) << 8 + UInt32(boots & 0xFF)) }

    /// Boots the machine and starts its enabled services.
    mutating func boot(_ moment: Moment) {
        record.status = .running
        boots += 1
        needsReboot = nil
        if record.accessAddress != nil { record.accessAddress = accessAddress }
        bootedAt = moment.end(of: .boot, record.name)
        for service in services.keys { services[service] = .inactive }
        for service in NodeService.allCases where enabled.contains(service) && services[service] != nil { activate(service, moment) }
    }

    /// Starts a service, which becomes healthy after its simulated latency.
    mutating func activate(_ service: NodeService, _ moment: Moment) {
        if services[service] != .active {
            if service == .etcd { hasFoundQuorum = nil }
            if service == .kubelet {
                kubeletRelease = binariesVersion
                maxPods = configuredMaxPods
            }
            healthyAt[service] = moment.end(
                of: .start(of: service), "\(service.rawValue) on \(record.name)", from: bootedAt.map { max($0, moment.now) })
            if service == .kubelet { joinedAt = moment.end(of: .join, record.name, from: healthyAt[service]) }
        }
        services[service] = .active
        enabled.insert(service)
        if service == .kubelet {
            // Kubelet starts with its initial certificate and rotates it by itself.
            let own = "\(NodePaths.kubeletPKI)/kubelet-client-current.pem"
            files[own] = files[own] ?? files["\(NodePaths.kubeletPKI)/kubelet-client-initial.pem"]
        }
    }

    func isHealthy(_ service: NodeService, _ moment: Moment) -> Bool {
        guard services[service] == .active, moment.isPast(healthyAt[service]) else { return false }
        return ![.etcd, .apiserver].contains(service) || servesUntil.map { $0 > moment.now } ?? true
    }

    /// Returns whether its etcd member responds, with or without a quorum.
    func respondsToEtcdctl(_ moment: Moment) -> Bool { isHealthy(.etcd, moment) && hasFoundQuorum == true }

    /// Returns the service's state as systemd would report it.
    func status(of service: NodeService, _ moment: Moment) -> ServiceState? {
        guard services[service] == .active else { return services[service] }
        return (service == .etcd ? respondsToEtcdctl(moment) : moment.isPast(healthyAt[service])) ? .active : .activating
    }
}
