public import ClusterModel
public import SimulatedCloud

/// A provider whose machines are backed by simulated ones with the same addresses. Cloud calls go to the provider; SSH and Kubernetes API
/// calls go to the simulator.
public struct HybridCloud: Cloud, LoadBalancerService, FloatingAddressService {
    private let real: any Cloud
    private let simulator: Simulator

    public init(real: any Cloud, simulator: Simulator) {
        self.real = real
        self.simulator = simulator
    }

    public var provider: CloudProvider { real.provider }

    public var services: CloudServices {
        let own = real.services
        return CloudServices(
            checks: own.checks, advice: own.advice, facts: own.facts, lookups: own.lookups,
            loadBalancers: own.loadBalancers == nil ? nil : self, floatingAddress: own.floatingAddress == nil ? nil : self,
            volumes: own.volumes, issuers: own.issuers, existingHosts: own.existingHosts)
    }

    // MARK: Calls that go to the provider only

    public func observe(_ cluster: ClusterIdentity) async throws -> CloudObservation { try await real.observe(cluster) }
    public func clusters() async throws -> [ClusterFootprint] { try await real.clusters() }
    public func tagNetwork(_ cluster: ClusterIdentity, tags: [String: String]) async throws {
        try await real.tagNetwork(cluster, tags: tags)
    }
    public func tagMachine(_ cluster: ClusterIdentity, name: String, tags: [String: String]) async throws {
        try await real.tagMachine(cluster, name: name, tags: tags)
    }
    public func targets(_ cluster: ClusterIdentity) async throws -> [String: TargetState] {
        try await real.loadBalancerService?.targets(cluster) ?? [:]
    }
    public func serviceBalancers(_ cluster: ClusterIdentity) async throws -> [ServiceBalancer] {
        try await real.loadBalancerService?.serviceBalancers(cluster) ?? []
    }
    public func balancerHealth(_ cluster: ClusterIdentity) async throws -> [BalancerHealth] {
        try await real.loadBalancerService?.balancerHealth(cluster) ?? []
    }
    public func endpointRoutes(_ cluster: ClusterIdentity, to machine: String) async throws -> Bool {
        try await real.loadBalancerService?.endpointRoutes(cluster, to: machine) ?? true
    }
    public func addressHolder(_ cluster: ClusterIdentity) async throws -> String? {
        try await real.floatingAddressService?.addressHolder(cluster)
    }

    // MARK: Calls that are mirrored in the simulator

    public func ensureNetwork(_ request: NetworkRequest) async throws -> NetworkRecord {
        let record = try await real.ensureNetwork(request)
        _ = try await simulator.ensureNetwork(request)
        simulator.network(request.cluster.uid) { $0.record = record }
        return record
    }

    public func deleteNetwork(_ cluster: ClusterIdentity) async throws {
        try await real.deleteNetwork(cluster)
        try await simulator.deleteNetwork(cluster)
    }

    public func createMachine(_ request: MachineRequest) async throws -> MachineRecord {
        let record = try await real.createMachine(request)
        _ = try await simulator.createMachine(request)
        simulator.machine(request.name) { $0.record = record }
        return record
    }

    public func startMachine(_ cluster: ClusterIdentity, name: String) async throws -> MachineRecord {
        let record = try await real.startMachine(cluster, name: name)
        _ = try await simulator.startMachine(cluster, name: name)
        simulator.machine(name) { $0.record = record }
        return record
    }

    public func stopMachine(_ cluster: ClusterIdentity, name: String) async throws {
        try await real.stopMachine(cluster, name: name)
        try await simulator.stopMachine(cluster, name: name)
    }

    public func resizeMachine(_ cluster: ClusterIdentity, name: String, instanceType: String) async throws {
        try await real.resizeMachine(cluster, name: name, instanceType: instanceType)
        try await simulator.resizeMachine(cluster, name: name, instanceType: instanceType)
    }

    public func deleteMachine(_ cluster: ClusterIdentity, name: String) async throws {
        try await real.deleteMachine(cluster, name: name)
        try await simulator.deleteMachine(cluster, name: name)
    }

    public func joinEndpoint(_ cluster: ClusterIdentity, machine: String) async throws {
        try await real.loadBalancerService?.joinEndpoint(cluster, machine: machine)
        try await simulator.joinEndpoint(cluster, machine: machine)
    }

    public func leaveEndpoint(_ cluster: ClusterIdentity, machine: String) async throws {
        try await real.loadBalancerService?.leaveEndpoint(cluster, machine: machine)
        try await simulator.leaveEndpoint(cluster, machine: machine)
    }

    public func moveAddress(_ cluster: ClusterIdentity, to machine: String) async throws {
        try await real.floatingAddressService?.moveAddress(cluster, to: machine)
        try await simulator.moveAddress(cluster, to: machine)
    }

    public func setRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR, machine: String) async throws {
        try await real.setRoute(cluster, podCIDR: podCIDR, machine: machine)
        try await simulator.setRoute(cluster, podCIDR: podCIDR, machine: machine)
    }

    public func deleteRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR) async throws {
        try await real.deleteRoute(cluster, podCIDR: podCIDR)
        try await simulator.deleteRoute(cluster, podCIDR: podCIDR)
    }
}
