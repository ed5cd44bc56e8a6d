public import ClusterModel

/// A cloud that logs every call and throws for calls that the test didn't stub.
public final class FakeCloud: CloudWithDefaults, LoadBalancerService, VolumeService, IssuerService {
    public struct Stubs: Sendable {
        public var preflight: (@Sendable (Cluster) async throws -> Void)?
        public var warnings: (@Sendable (Cluster) async throws -> [String])?
        public var checkPermissions: (@Sendable (Cluster) async throws -> [String])?
        public var issuerDifference: (@Sendable (IssuerRequest) async throws -> String?)?
        public var deleteWarnings: [String] = []
        public var instanceTypes: (@Sendable () async throws -> [InstanceOffer])?
        public var observe: (@Sendable (ClusterIdentity) async throws -> CloudObservation)?
        public var clusters: (@Sendable () async throws -> [ClusterFootprint])?
        public var ensureNetwork: (@Sendable (NetworkRequest) async throws -> NetworkRecord)?
        public var tagNetwork: (@Sendable (ClusterIdentity, [String: String]) async throws -> Void)?
        public var deleteNetwork: (@Sendable (ClusterIdentity) async throws -> Void)?
        public var deleteVolume: (@Sendable (ClusterIdentity, String) async throws -> Void)?
        public var createMachine: (@Sendable (MachineRequest) async throws -> MachineRecord)?
        public var startMachine: (@Sendable (ClusterIdentity, String) async throws -> MachineRecord)?
        public var stopMachine: (@Sendable (ClusterIdentity, String) async throws -> Void)?
        public var resizeMachine: (@Sendable (ClusterIdentity, String, String) async throws -> Void)?
        public var deleteMachine: (@Sendable (ClusterIdentity, String) async throws -> Void)?
        public var tagMachine: (@Sendable (ClusterIdentity, String, [String: String]) async throws -> Void)?
        public var joinEndpoint: (@Sendable (ClusterIdentity, String) async throws -> Void)?
        public var leaveEndpoint: (@Sendable (ClusterIdentity, String) async throws -> Void)?
        /// The load balancer targets. If nil, there are none and the call isn't logged.
        public var targets: (@Sendable (ClusterIdentity) async throws -> [String: TargetState])?
        public var serviceBalancers: (@Sendable () -> [ServiceBalancer])?
        public var setRoute: (@Sendable (ClusterIdentity, IPv4CIDR, String) async throws -> Void)?
        public var deleteRoute: (@Sendable (ClusterIdentity, IPv4CIDR) async throws -> Void)?
        public var consoleTail: (@Sendable (ClusterIdentity, String, Int) async throws -> [String])?
        public var provider = CloudProvider.local
        public var sharesAPIAddress = true
        public var hostKeysAreSeeds = false
        /// Architectures by instance type. Unlisted types have the host's architecture.
        public var architectures: [String: Architecture] = [:]
    }

    public var provider: CloudProvider { stubs.provider }
    public var loadBalancers: (any LoadBalancerService)? { provider.traits.usesExistingHosts ? nil : self }
    public var persistentVolumes: (any VolumeService)? { self }
    public var issuerService: (any IssuerService)? { self }
    public var sharesAPIAddress: Bool { stubs.sharesAPIAddress }
    public var hostKeysAreSeeds: Bool { stubs.hostKeysAreSeeds }
    public func warnings(onDeleting cluster: ClusterIdentity) async throws -> [String] { stubs.deleteWarnings }
    public func architecture(of instanceType: String) async throws -> Architecture { stubs.architectures[instanceType] ?? .host }
    public let log: CallLog
    private let stubs: Stubs

    public init(log: CallLog = CallLog(), _ prepare: (inout Stubs) -> Void = { _ in }) {
        var stubs = Stubs()
        prepare(&stubs)
        self.stubs = stubs
        self.log = log
    }

    private func logged<Stub>(_ entry: String, _ stub: Stub?) throws -> Stub {
        log.add("cloud.\(entry)")
        guard let stub else { throw UnexpectedCall("cloud.\(entry)") }
        return stub
    }

    private static func text(_ tags: [String: String]) -> String {
        tags.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }.joined(separator: " ")
    }

    public func checkSetup(for spec: Cluster) async throws { try await logged("preflight \(spec.name)", stubs.preflight)(spec) }
    public func account() -> String { "the fake account" }
    public func prepare() {}
    public func shortages(of kinds: [MachineKind], in spec: Cluster) -> [Shortage] { [] }
    public func checkNewMachines(_ machines: [DesiredMachine], of spec: Cluster) {}
    public func obstacle(toResizing machine: String, of cluster: ClusterIdentity, to instanceType: String) -> Obstacle? { nil }
    public func obstacles(to deletion: Deletion) -> [Obstacle] { [] }
    public func balancerHealth(_ cluster: ClusterIdentity) -> [BalancerHealth] { [] }
    public func serviceBalancers(_ cluster: ClusterIdentity) -> [ServiceBalancer] { stubs.serviceBalancers?() ?? [] }

    public func checkPermissions(toCreate spec: Cluster, as cluster: ClusterIdentity) async throws -> [String] {
        try await stubs.checkPermissions?(spec) ?? []
    }

    public func difference(ofIssuer request: IssuerRequest) async throws -> String? { try await stubs.issuerDifference?(request) }

    public func publishIssuer(_ request: IssuerRequest) async throws {}
    public func withdrawIssuers(_ cluster: ClusterIdentity, providers: [String], stores: [String]) async throws {}
    public func volumes(_ cluster: ClusterIdentity) async throws -> [VolumeRecord] { [] }

    public func endpointRoutes(_ cluster: ClusterIdentity, to machine: String) async throws -> Bool {
        try await observe(cluster).endpointMachines?.contains(machine) ?? true
    }

    public func warnings(on spec: Cluster) async throws -> [String] {
        try await logged("remarks \(spec.name)", stubs.warnings)(spec)
    }

    public func instanceTypes() async throws -> [InstanceOffer] { try await logged("instanceTypes", stubs.instanceTypes)() }

    public func observe(_ cluster: ClusterIdentity) async throws -> CloudObservation {
        try await logged("observe \(cluster.name)", stubs.observe)(cluster)
    }

    public func clusters() async throws -> [ClusterFootprint] { try await logged("clusters", stubs.clusters)() }

    public func ensureNetwork(_ request: NetworkRequest) async throws -> NetworkRecord {
        try await logged("ensureNetwork \(request.cluster.name)", stubs.ensureNetwork)(request)
    }

    public func tagNetwork(_ cluster: ClusterIdentity, tags: [String: String]) async throws {
        try await logged("tagNetwork \(FakeCloud.text(tags))", stubs.tagNetwork)(cluster, tags)
    }

    public func deleteNetwork(_ cluster: ClusterIdentity) async throws {
        try await logged("deleteNetwork \(cluster.name)", stubs.deleteNetwork)(cluster)
    }

    public func deleteVolume(_ cluster: ClusterIdentity, id: String) async throws {
        try await logged("deleteVolume \(id)", stubs.deleteVolume)(cluster, id)
    }

    public func createMachine(_ request: MachineRequest) async throws -> MachineRecord {
        try await logged("createMachine \(request.name)", stubs.createMachine)(request)
    }

    public func startMachine(_ cluster: ClusterIdentity, name: String) async throws -> MachineRecord {
        try await logged("startMachine \(name)", stubs.startMachine)(cluster, name)
    }

    public func stopMachine(_ cluster: ClusterIdentity, name: String) async throws {
        try await logged("stopMachine \(name)", stubs.stopMachine)(cluster, name)
    }

    public func resizeMachine(_ cluster: ClusterIdentity, name: String, instanceType: String) async throws {
        try await logged("resizeMachine \(name) \(instanceType)", stubs.resizeMachine)(cluster, name, instanceType)
    }

    public func deleteMachine(_ cluster: ClusterIdentity, name: String) async throws {
        try await logged("deleteMachine \(name)", stubs.deleteMachine)(cluster, name)
    }

    public func tagMachine(_ cluster: ClusterIdentity, name: String, tags: [String: String]) async throws {
        try await logged("tagMachine \(name) \(FakeCloud.text(tags))", stubs.tagMachine)(cluster, name, tags)
    }

    public func joinEndpoint(_ cluster: ClusterIdentity, machine: String) async throws {
        try await logged("joinEndpoint \(machine)", stubs.joinEndpoint)(cluster, machine)
    }

    public func leaveEndpoint(_ cluster: ClusterIdentity, machine: String) async throws {
        try await logged("leaveEndpoint \(machine)", stubs.leaveEndpoint)(cluster, machine)
    }

    public func targets(_ cluster: ClusterIdentity) async throws -> [String: TargetState] {
        guard let targets = stubs.targets else { return [:] }
        return try await logged("targets \(cluster.name)", targets)(cluster)
    }

    public func setRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR, machine: String) async throws {
        try await logged("setRoute \(podCIDR) \(machine)", stubs.setRoute)(cluster, podCIDR, machine)
    }

    public func deleteRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR) async throws {
        try await logged("deleteRoute \(podCIDR)", stubs.deleteRoute)(cluster, podCIDR)
    }

    public func consoleTail(_ cluster: ClusterIdentity, name: String, lines: Int) async throws -> [String] {
        try await logged("consoleTail \(name)", stubs.consoleTail)(cluster, name, lines)
    }
}
