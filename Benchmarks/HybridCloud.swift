import AWSCloud
import ClusterModel
import SimulatedCloud

/// An AWS cloud whose instances are backed by simulated machines with the same addresses. Cloud calls go to AWS; SSH and Kubernetes API
/// calls go to the simulator, where they take no time.
struct HybridCloud: CloudWithDefaults, LoadBalancerService {
    let aws: AWSCloud
    let simulator: Simulator

    var provider: CloudProvider { aws.provider }
    var calls: [String: Int]? { aws.calls }
    var loadBalancerService: (any LoadBalancerService)? { self }
    var volumeService: (any VolumeService)? { aws }
    var issuerService: (any IssuerService)? { aws }

    // MARK: Calls that go to AWS only

    func preflight(_ spec: Cluster) async throws { try await aws.preflight(spec) }
    func preflight(_ machines: [DesiredMachine], of spec: Cluster) async throws { try await aws.preflight(machines, of: spec) }
    func checkPermissions(toCreate spec: Cluster, as cluster: ClusterIdentity) async throws -> [String] {
        try await aws.checkPermissions(toCreate: spec, as: cluster)
    }
    func warnings(on spec: Cluster) async throws -> [String] { try await aws.warnings(on: spec) }
    func warnings(onCreating spec: Cluster) async throws -> [String] { try await aws.warnings(onCreating: spec) }
    func warnings(onDeleting cluster: ClusterIdentity) async throws -> [String] { try await aws.warnings(onDeleting: cluster) }
    func targets(_ cluster: ClusterIdentity) async throws -> [String: TargetState] { [:] }
    func instanceTypes() async throws -> [InstanceOffer] { try await aws.instanceTypes() }
    func observe(_ cluster: ClusterIdentity) async throws -> CloudObservation { try await aws.observe(cluster) }
    func listMachines(_ cluster: ClusterIdentity) async throws -> [MachineRecord] { try await aws.listMachines(cluster) }
    func clusters() async throws -> [ClusterFootprint] { try await aws.clusters() }
    func tags(_ cluster: ClusterIdentity, machine: String?) async throws -> [String: String]? {
        try await aws.tags(cluster, machine: machine)
    }
    func tagNetwork(_ cluster: ClusterIdentity, tags: [String: String]) async throws { try await aws.tagNetwork(cluster, tags: tags) }
    func tagMachine(_ cluster: ClusterIdentity, name: String, tags: [String: String]) async throws {
        try await aws.tagMachine(cluster, name: name, tags: tags)
    }
    func endpointRoutes(_ cluster: ClusterIdentity, to machine: String) async throws -> Bool {
        try await aws.endpointRoutes(cluster, to: machine)
    }
    func consoleTail(_ cluster: ClusterIdentity, name: String, lines: Int) async throws -> [String] {
        try await aws.consoleTail(cluster, name: name, lines: lines)
    }

    // MARK: Calls that are mirrored in the simulator

    func ensureNetwork(_ request: NetworkRequest) async throws -> NetworkRecord {
        let record = try await aws.ensureNetwork(request)
        _ = try await simulator.ensureNetwork(request)
        simulator.network(request.cluster.uid) { $0.record = record }
        return record
    }

    func deleteNetwork(_ cluster: ClusterIdentity) async throws {
        try await aws.deleteNetwork(cluster)
        try await simulator.deleteNetwork(cluster)
    }

    func createMachine(_ request: MachineRequest) async throws -> MachineRecord {
        let record = try await aws.createMachine(request)
        _ = try await simulator.createMachine(request)
        simulator.machine(request.name) { $0.record = record }
        return record
    }

    func startMachine(_ cluster: ClusterIdentity, name: String) async throws -> MachineRecord {
        let record = try await aws.startMachine(cluster, name: name)
        _ = try await simulator.startMachine(cluster, name: name)
        simulator.machine(name) { $0.record = record }
        return record
    }

    func stopMachine(_ cluster: ClusterIdentity, name: String) async throws {
        try await aws.stopMachine(cluster, name: name)
        try await simulator.stopMachine(cluster, name: name)
    }

    func resizeMachine(_ cluster: ClusterIdentity, name: String, instanceType: String) async throws {
        try await aws.resizeMachine(cluster, name: name, instanceType: instanceType)
        try await simulator.resizeMachine(cluster, name: name, instanceType: instanceType)
    }

    func deleteMachine(_ cluster: ClusterIdentity, name: String) async throws {
        try await aws.deleteMachine(cluster, name: name)
        try await simulator.deleteMachine(cluster, name: name)
    }

    func joinEndpoint(_ cluster: ClusterIdentity, machine: String) async throws {
        try await aws.joinEndpoint(cluster, machine: machine)
        try await simulator.joinEndpoint(cluster, machine: machine)
    }

    func leaveEndpoint(_ cluster: ClusterIdentity, machine: String) async throws {
        try await aws.leaveEndpoint(cluster, machine: machine)
        try await simulator.leaveEndpoint(cluster, machine: machine)
    }

    func setRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR, machine: String) async throws {
        try await aws.setRoute(cluster, podCIDR: podCIDR, machine: machine)
        try await simulator.setRoute(cluster, podCIDR: podCIDR, machine: machine)
    }

    func deleteRoute(_ cluster: ClusterIdentity, podCIDR: IPv4CIDR) async throws {
        try await aws.deleteRoute(cluster, podCIDR: podCIDR)
        try await simulator.deleteRoute(cluster, podCIDR: podCIDR)
    }
}
