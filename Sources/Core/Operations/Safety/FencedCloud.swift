import ClusterModel

/// A cloud that checks the fence before mutating calls. An interrupt cancels its reads unless a plan is being applied: there each step
/// decides, because a read may be part of a change.
struct FencedCloud: Cloud {
    let base: any Cloud
    /// The fence, or nil if the lock can't be lost.
    var fence: Fence?
    /// The observation to reuse, or nil if each one must be new.
    var recent: RecentObservation?

    /// The time allowed for a request to the cloud's API.
    fileprivate static let requestTime = Duration.seconds(30)
    /// The time allowed for a machine to start or stop.
    fileprivate static let machineTime = Duration.seconds(300)

    fileprivate func interruptibleRead<Value: Sendable>(_ read: @Sendable () async throws -> Value) async throws -> Value {
        guard Plan.running == nil else { return try await read() }
        return try await RunContext.waiting(read)
    }

    fileprivate func acting<Value: Sendable>(for time: Duration, _ act: @escaping @Sendable () async throws -> Value) async throws -> Value
    {
        guard let fence else { return try await act() }
        return try await fence.acting(for: time, act)
    }

    var provider: CloudProvider { base.provider }

    var services: CloudServices {
        let own = base.services
        let reads = FencedReads(base: own, cloud: self)
        return CloudServices(
            checks: reads, advice: reads, facts: reads, lookups: reads,
            loadBalancers: own.loadBalancers.map { FencedLoadBalancers(base: $0, cloud: self) },
            floatingAddress: own.floatingAddress.map { FencedFloatingAddress(base: $0, cloud: self) },
            volumes: own.volumes.map { FencedVolumes(base: $0, cloud: self) },
            issuers: own.issuers.map { FencedIssuers(base: $0, cloud: self) },
            existingHosts: own.existingHosts.map { FencedExistingHosts(base: $0, cloud: self) })
    }

    // MARK: Reads

    func observe(_ cluster: ClusterIdentity) async throws -> CloudObservation {
        guard let recent else { return try await interruptibleRead { try await base.observe(cluster) } }
        return try await interruptibleRead { try await recent.observe(cluster) { try await base.observe(cluster) } }
    }
    func clusters() async throws -> [ClusterFootprint] { try await interruptibleRead { try await base.clusters() } }

    // MARK: Changes

    func ensureNetwork(_ request: NetworkRequest) async throws -> NetworkRecord {
        try await acting(for: Self.requestTime) { try await base.ensureNetwork(request) }
    }
    func tagNetwork(_ cluster: ClusterIdentity, tags: [String: String]) async throws {
        try await acting(for: Self.requestTime) { try await base.tagNetwork(cluster, tags: tags) }
    }
    func deleteNetwork(_ cluster: ClusterIdentity) async throws {
        try await acting(for: Self.requestTime) { try await base.deleteNetwork(cluster) }
    }
    func createMachine(_ request: MachineRequest) async throws -> MachineRecord {
        try await acting(for: Self.machineTime) { try await base.createMachine(request) }
    }
    func startMachine(_ cluster: ClusterIdentity, name: String) async throws -> MachineRecord {
        try await acting(for: Self.machineTime) { try await base.startMachine(cluster, name: name) }
    }
    func stopMachine(_ cluster: ClusterIdentity, name: String) async throws {
        try await acting(for: Self.machineTime) { try await base.stopMachine(cluster, name: name) }
    }
    func resizeMachine(_ cluster: ClusterIdentity, name: String, instanceType: String) async throws {
        try await acting(for: Self.requestTime) { try await base.resizeMachine(cluster, name: name, instanceType: instanceType) }
    }
    func deleteMachine(_ cluster: ClusterIdentity, name: String) async throws {
        try await acting(for: Self.machineTime) { try await base.deleteMachine(cluster, name: name) }
    }
    func tagMachine(_ cluster: ClusterIdentity, name: String, tags: [String: String]) async throws {
        try await acting(for: Self.requestTime) { try await base.tagMachine(cluster, name: name, tags: tags) }
    }
    func setRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR, machine: String) async throws {
        try await acting(for: Self.requestTime) { try await base.setRoute(cluster, podCIDR: podCIDR, machine: machine) }
    }
    func deleteRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR) async throws {
        try await acting(for: Self.requestTime) { try await base.deleteRoute(cluster, podCIDR: podCIDR) }
    }
}

private struct FencedReads: CloudChecks, CloudAdvice, CloudFacts, CloudLookups {
    let base: CloudServices
    let cloud: FencedCloud

    /// Not interruptible, because callers would mistake an interrupt for a different account.
    func account() async throws -> String { try await base.checks.account() }
    func checkSetup(for spec: Cluster) async throws {
        try await cloud.interruptibleRead { try await base.checks.checkSetup(for: spec) }
    }
    /// An interrupt waits for this, because the processes of an image build would keep running.
    func prepare() async throws { try await base.checks.prepare() }
    func shortages(of kinds: [MachineKind], in spec: Cluster) async throws -> [Shortage] {
        try await cloud.interruptibleRead { try await base.checks.shortages(of: kinds, in: spec) }
    }
    func checkNewMachines(_ machines: [DesiredMachine], of spec: Cluster) async throws {
        try await cloud.interruptibleRead { try await base.checks.checkNewMachines(machines, of: spec) }
    }
    func obstacle(toResizing machine: String, of cluster: ClusterIdentity, to instanceType: String) async throws -> Obstacle? {
        try await cloud.interruptibleRead { try await base.checks.obstacle(toResizing: machine, of: cluster, to: instanceType) }
    }
    func obstacles(to deletion: Deletion) async throws -> [Obstacle] {
        try await cloud.interruptibleRead { try await base.checks.obstacles(to: deletion) }
    }
    func checkPermissions(toCreate spec: Cluster, as cluster: ClusterIdentity) async throws -> [String] {
        try await cloud.interruptibleRead { try await base.checks.checkPermissions(toCreate: spec, as: cluster) }
    }
    func warnings(on spec: Cluster) async throws -> [String] {
        try await cloud.interruptibleRead { try await base.advice.warnings(on: spec) }
    }
    func warnings(onCreating spec: Cluster) async throws -> [String] {
        try await cloud.interruptibleRead { try await base.advice.warnings(onCreating: spec) }
    }
    func warnings(onDeleting cluster: ClusterIdentity) async throws -> [String] {
        try await cloud.interruptibleRead { try await base.advice.warnings(onDeleting: cluster) }
    }
    func price(of machines: [DesiredMachine]) async throws -> MonthlyPrice? {
        try await cloud.interruptibleRead { try await base.advice.price(of: machines) }
    }
    func newerImages(_ cluster: ClusterIdentity, spec: ClusterSpec) async throws -> [String: String] {
        try await cloud.interruptibleRead { try await base.advice.newerImages(cluster, spec: spec) }
    }
    func notices(about machines: [MachineRecord]) async throws -> [MachineNotice] {
        try await cloud.interruptibleRead { try await base.advice.notices(about: machines) }
    }
    func instanceTypes() async throws -> [InstanceOffer] {
        try await cloud.interruptibleRead { try await base.facts.instanceTypes() }
    }
    func architecture(of instanceType: String) async throws -> Architecture {
        try await cloud.interruptibleRead { try await base.facts.architecture(of: instanceType) }
    }
    func observe(_ cluster: ClusterIdentity, only machines: Set<String>) async throws -> CloudObservation {
        guard cloud.recent == nil else { return try await cloud.observe(cluster) }
        return try await cloud.interruptibleRead { try await base.lookups.observe(cluster, only: machines) }
    }
    func listMachines(_ cluster: ClusterIdentity) async throws -> [MachineRecord] {
        try await cloud.interruptibleRead { try await base.lookups.listMachines(cluster) }
    }
    func tags(_ cluster: ClusterIdentity, machine: String?) async throws -> [String: String]? {
        try await cloud.interruptibleRead { try await base.lookups.tags(cluster, machine: machine) }
    }

    // MARK: Pass-through

    var sharesAPIAddress: Bool { base.facts.sharesAPIAddress }
    var hostKeysAreSeeds: Bool { base.facts.hostKeysAreSeeds }
    var calls: [String: Int]? { base.facts.calls }
    func egressBlocker() async -> String? { await base.facts.egressBlocker() }
    func blocker(to addon: String) async -> String? { await base.facts.blocker(to: addon) }
    func consoleTail(_ cluster: ClusterIdentity, name: String, lines: Int) async throws -> [String] {
        try await base.advice.consoleTail(cluster, name: name, lines: lines)
    }
}

private struct FencedFloatingAddress: FloatingAddressService {
    let base: any FloatingAddressService
    let cloud: FencedCloud

    func addressHolder(_ cluster: ClusterIdentity) async throws -> String? {
        try await cloud.interruptibleRead { try await base.addressHolder(cluster) }
    }
    func moveAddress(_ cluster: ClusterIdentity, to machine: String) async throws {
        try await cloud.acting(for: FencedCloud.requestTime) { try await base.moveAddress(cluster, to: machine) }
    }
}

private struct FencedLoadBalancers: LoadBalancerService {
    let base: any LoadBalancerService
    let cloud: FencedCloud

    func targets(_ cluster: ClusterIdentity) async throws -> [String: TargetState] { try await base.targets(cluster) }
    func serviceBalancers(_ cluster: ClusterIdentity) async throws -> [ServiceBalancer] { try await base.serviceBalancers(cluster) }
    func balancerHealth(_ cluster: ClusterIdentity) async throws -> [BalancerHealth] { try await base.balancerHealth(cluster) }
    func endpointRoutes(_ cluster: ClusterIdentity, to machine: String) async throws -> Bool {
        try await base.endpointRoutes(cluster, to: machine)
    }
    func joinEndpoint(_ cluster: ClusterIdentity, machine: String) async throws {
        try await cloud.acting(for: FencedCloud.requestTime) { try await base.joinEndpoint(cluster, machine: machine) }
    }
    func leaveEndpoint(_ cluster: ClusterIdentity, machine: String) async throws {
        try await cloud.acting(for: FencedCloud.requestTime) { try await base.leaveEndpoint(cluster, machine: machine) }
    }
}

private struct FencedVolumes: VolumeService {
    let base: any VolumeService
    let cloud: FencedCloud

    func volumes(_ cluster: ClusterIdentity) async throws -> [VolumeRecord] {
        try await cloud.interruptibleRead { try await base.volumes(cluster) }
    }
    func deleteVolume(_ cluster: ClusterIdentity, id: String) async throws {
        try await cloud.acting(for: FencedCloud.machineTime) { try await base.deleteVolume(cluster, id: id) }
    }
}

private struct FencedIssuers: IssuerService {
    let base: any IssuerService
    let cloud: FencedCloud

    func difference(ofIssuer request: IssuerRequest) async throws -> String? {
        try await cloud.interruptibleRead { try await base.difference(ofIssuer: request) }
    }
    func publishIssuer(_ request: IssuerRequest) async throws {
        try await cloud.acting(for: FencedCloud.requestTime) { try await base.publishIssuer(request) }
    }
    func withdrawIssuers(_ cluster: ClusterIdentity, providers: [String], stores: [String]) async throws {
        try await cloud.acting(for: FencedCloud.requestTime) {
            try await base.withdrawIssuers(cluster, providers: providers, stores: stores)
        }
    }
}

private struct FencedExistingHosts: ExistingHostService {
    let base: any ExistingHostService
    let cloud: FencedCloud

    func keepsData(of machine: String, in cluster: ClusterIdentity) async -> Bool { await base.keepsData(of: machine, in: cluster) }
    func read(_ script: HostScript, on host: HostSpec) async throws -> HostResult { try await base.read(script, on: host) }
    func markHosts(of cluster: ClusterIdentity) async throws {
        try await cloud.acting(for: FencedCloud.requestTime) { try await base.markHosts(of: cluster) }
    }
}

extension Infrastructure {
    /// Returns the same clients with the cloud wrapped in a `FencedCloud`.
    func guardingCloud(with fence: Fence? = nil, reusing recent: RecentObservation? = nil) -> Infrastructure {
        var infrastructure = self
        infrastructure.cloud = FencedCloud(base: bareCloud, fence: fence, recent: recent)
        return infrastructure
    }

    /// The provider's checks of existing hosts. Nil for a cloud that creates its own machines.
    var hostChecking: (any HostChecking)? { bareCloud as? any HostChecking }

    private var bareCloud: any Cloud { (cloud as? FencedCloud)?.base ?? cloud }
}
