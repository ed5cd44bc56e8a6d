import ClusterModel
import SimulatedCloud

/// A provider whose machines are backed by simulated ones with the same addresses. Cloud calls go to the provider; SSH and Kubernetes API
/// calls go to the simulator.
struct HybridCloud: CloudWithDefaults, LoadBalancerService, FloatingAddressService {
    let real: any Cloud
    let simulator: Simulator

    var provider: CloudProvider { real.provider }
    var calls: [String: Int]? { real.calls }
    var loadBalancerService: (any LoadBalancerService)? { real.loadBalancerService == nil ? nil : self }
    var floatingAddressService: (any FloatingAddressService)? { real.floatingAddressService == nil ? nil : self }
    var volumeService: (any VolumeService)? { real.volumeService }
    var issuerService: (any IssuerService)? { real.issuerService }

    // MARK: Calls that go to the provider only

    func preflight(_ spec: Cluster) async throws { try await real.preflight(spec) }
    func preflight(_ machines: [DesiredMachine], of spec: Cluster) async throws { try await real.preflight(machines, of: spec) }
    func checkPermissions(toCreate spec: Cluster, as cluster: ClusterIdentity) async throws -> [String] {
        try await real.checkPermissions(toCreate: spec, as: cluster)
    }
    func warnings(on spec: Cluster) async throws -> [String] { try await real.warnings(on: spec) }
    func warnings(onCreating spec: Cluster) async throws -> [String] { try await real.warnings(onCreating: spec) }
    func warnings(onDeleting cluster: ClusterIdentity) async throws -> [String] { try await real.warnings(onDeleting: cluster) }
    func targets(_ cluster: ClusterIdentity) async throws -> [String: TargetState] { [:] }
    func instanceTypes() async throws -> [InstanceOffer] { try await real.instanceTypes() }
    func observe(_ cluster: ClusterIdentity) async throws -> CloudObservation { try await real.observe(cluster) }
    func observe(_ cluster: ClusterIdentity, only machines: Set<String>) async throws -> CloudObservation {
        try await real.observe(cluster, only: machines)
    }
    func architecture(of instanceType: String) async throws -> Architecture { try await real.architecture(of: instanceType) }
    func listMachines(_ cluster: ClusterIdentity) async throws -> [MachineRecord] { try await real.listMachines(cluster) }
    func clusters() async throws -> [ClusterFootprint] { try await real.clusters() }
    func tags(_ cluster: ClusterIdentity, machine: String?) async throws -> [String: String]? {
        try await real.tags(cluster, machine: machine)
    }
    func tagNetwork(_ cluster: ClusterIdentity, tags: [String: String]) async throws { try await real.tagNetwork(cluster, tags: tags) }
    func tagMachine(_ cluster: ClusterIdentity, name: String, tags: [String: String]) async throws {
        try await real.tagMachine(cluster, name: name, tags: tags)
    }
    func endpointRoutes(_ cluster: ClusterIdentity, to machine: String) async throws -> Bool {
        try await real.loadBalancerService?.endpointRoutes(cluster, to: machine) ?? true
    }
    func addressHolder(_ cluster: ClusterIdentity) async throws -> String? { try await real.floatingAddressService?.addressHolder(cluster) }
    func consoleTail(_ cluster: ClusterIdentity, name: String, lines: Int) async throws -> [String] {
        try await real.consoleTail(cluster, name: name, lines: lines)
    }

    // MARK: Calls that are mirrored in the simulator

    func ensureNetwork(_ request: NetworkRequest) async throws -> NetworkRecord {
        let record = try await real.ensureNetwork(request)
        _ = try await simulator.ensureNetwork(request)
        simulator.network(request.cluster.uid) { $0.record = record }
        return record
    }

    func deleteNetwork(_ cluster: ClusterIdentity) async throws {
        try await real.deleteNetwork(cluster)
        try await simulator.deleteNetwork(cluster)
    }

    func createMachine(_ request: MachineRequest) async throws -> MachineRecord {
        let record = try await real.createMachine(request)
        _ = try await simulator.createMachine(request)
        simulator.machine(request.name) { $0.record = record }
        return record
    }

    func startMachine(_ cluster: ClusterIdentity, name: String) async throws -> MachineRecord {
        let record = try await real.startMachine(cluster, name: name)
        _ = try await simulator.startMachine(cluster, name: name)
        simulator.machine(name) { $0.record = record }
        return record
    }

    func stopMachine(_ cluster: ClusterIdentity, name: String) async throws {
        try await real.stopMachine(cluster, name: name)
        try await simulator.stopMachine(cluster, name: name)
    }

    func resizeMachine(_ cluster: ClusterIdentity, name: String, instanceType: String) async throws {
        try await real.resizeMachine(cluster, name: name, instanceType: instanceType)
        try await simulator.resizeMachine(cluster, name: name, instanceType: instanceType)
    }

    func deleteMachine(_ cluster: ClusterIdentity, name: String) async throws {
        try await real.deleteMachine(cluster, name: name)
        try await simulator.deleteMachine(cluster, name: name)
    }

    func joinEndpoint(_ cluster: ClusterIdentity, machine: String) async throws {
        try await real.loadBalancerService?.joinEndpoint(cluster, machine: machine)
        try await simulator.joinEndpoint(cluster, machine: machine)
    }

    func leaveEndpoint(_ cluster: ClusterIdentity, machine: String) async throws {
        try await real.loadBalancerService?.leaveEndpoint(cluster, machine: machine)
        try await simulator.leaveEndpoint(cluster, machine: machine)
    }

    func moveAddress(_ cluster: ClusterIdentity, to machine: String) async throws {
        try await real.floatingAddressService?.moveAddress(cluster, to: machine)
        try await simulator.moveAddress(cluster, to: machine)
    }

    func setRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR, machine: String) async throws {
        try await real.setRoute(cluster, podCIDR: podCIDR, machine: machine)
        try await simulator.setRoute(cluster, podCIDR: podCIDR, machine: machine)
    }

    func deleteRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR) async throws {
        try await real.deleteRoute(cluster, podCIDR: podCIDR)
        try await simulator.deleteRoute(cluster, podCIDR: podCIDR)
    }
}
