import ClusterModel
import Foundation
import PKI
import Planning
import TestSupport

/// The state and observation of a fully converged cluster, derived from its create plan without applying it.
struct SettledCluster {
    static let now = Date(timeIntervalSince1970: 1_800_000_000)

    let secrets: ClusterSecrets
    var state: ClusterState
    var observation: Observation

    /// Creates three control plane nodes in three zones, and a pool of `workers` across the same zones with three pods on each worker.
    init(workers: Int, surge: Int = 1) throws {
        secrets = try ClusterSecrets.generate(clusterName: "demo", now: Self.now)
        let zones = ["local-a", "local-b", "local-c"]
        var cluster = Fixtures.cluster(workers: workers, zones: zones)
        cluster.spec.controlPlane = ControlPlaneSpec(count: 3, zones: zones, instanceType: "local.small")
        cluster.spec.pools[0].update.maxSurge = .count(surge)
        // Room for 32,768 machines.
        cluster.spec.network = NetworkSpec(podCIDR: Fixtures.cidr("10.128.0.0/9"), serviceCIDR: Fixtures.serviceCIDR)
        cluster.spec.cloud.local = LocalCloudSpec(cidr: Fixtures.cidr("100.96.0.0/16"))
        state = ClusterState(lineage: "bench", uid: "0011aabb", desired: cluster)
        observation = Observation(cloud: CloudObservation())
        let desiredMachines = try Planner.converge(input(), intent: .create).newMachines
        state.etcd = .initialised(token: "demo-0011aabb")
        let network = NetworkRecord(
            id: "net-1", cidr: Fixtures.cidr("100.96.0.0/16"), gateway: Fixtures.address("100.96.0.1"),
            apiAddress: "100.96.0.2")
        state.network = network
        let content = try DesiredContent(desired: cluster, state: state, secretsVersion: secrets.versionID)
        observation.cloud.network = .init(record: network, isUp: true, tags: [Tag.etcdMark: state.etcd.tag ?? ""])
        for definition in desiredMachines { try settle(definition, content: content) }
        observation.cloud.machines.sort { $0.name < $1.name }
        observation.cluster.api = APIHealth(status: .ready)
        observation.cluster.manifestsDigest = content.manifestsDigest
        observation.cluster.workload = .init(pods: desiredMachines.filter { $0.role == .worker }.flatMap(pods), budgets: [])
        addEtcdFacts()
    }

    /// Returns the planner's input for `desired`, or for the stored spec if that is nil.
    func input(_ desired: Cluster? = nil) throws -> PlanningInput {
        let desired = desired ?? state.desired
        return PlanningInput(
            desired: desired, state: state, observation: observation, hasSecrets: state.network != nil,
            content: try DesiredContent(desired: desired, state: state, secretsVersion: secrets.versionID), now: Self.now)
    }

    /// The spec with a different instance type for the workers, so that all of them need replacing.
    var resized: Cluster {
        var cluster = state.desired
        cluster.spec.pools[0].instanceType = "local.medium"
        return cluster
    }

    private mutating func settle(_ definition: DesiredMachine, content: DesiredContent) throws {
        let place = Int(definition.podCIDR.base.rawValue >> 8 & 0x7FFF)
        let address = Fixtures.cidr("100.96.0.0/16").address(at: 11 + place) ?? Fixtures.address("100.96.255.254")
        let id = "local:///\(state.uid)/\(definition.name)"
        let hostKey = secrets.hostKey(for: definition.name).fingerprint
        state.apply(
            .machineIntended(
                MachineEntry(
                    definition, token: "\(state.uid)-\(definition.name)", hostKeyFingerprint: hostKey)))
        state.apply(.machineMade(name: definition.name, providerID: id, address: address))
        observation.cloud.machines.append(
            MachineRecord(
                name: definition.name, providerID: id, zone: definition.zone, role: definition.role, instanceType: definition.instanceType,
                address: address, status: .running, tags: [Tag.clusterUID: state.uid, Tag.hostKey: hostKey]))
        observation.cloud.routes["\(definition.podCIDR)"] = definition.name
        let services = (definition.role == .controlPlane ? NodeService.controlPlane : []) + NodeService.node
        observation.hosts[definition.name] = .reached(
            HostFacts(
                specDigest: try content.specDigest(definition), binaries: state.desired.spec.kubernetesVersion,
                services: Dictionary(uniqueKeysWithValues: services.map { ($0, .active) }), hasEtcdData: definition.role == .controlPlane,
                bootID: "boot-1", certificatesUntil: Int(Self.now.timeIntervalSince1970) + 365 * 86400,
                recoveryDigest: definition.role == .controlPlane ? content.recoveryDigest : nil))
        let wanted = content.node(definition)
        observation.cluster.nodes.append(
            NodeObservation(
                name: definition.name, providerID: id, podCIDR: "\(definition.podCIDR)", labels: wanted.labels, taints: wanted.taints,
                conditions: [.init(type: "Ready", status: "True", message: "kubelet is posting ready status")],
                kubeletVersion: "v1.20.2", addresses: ["\(address)"], resourceVersion: "1"))
        if definition.role == .controlPlane { observation.cluster.controlPlane[definition.name] = APIHealth(status: .ready) }
    }

    private func pods(_ definition: DesiredMachine) -> [PodObservation] {
        (1...3).map { number in
            PodObservation(
                namespace: "default", name: "web-\(definition.ordinal)-\(number)", uid: "\(definition.name)-\(number)",
                node: definition.name,
                phase: "Running", isReady: true, podIP: "\(definition.podCIDR.base)", labels: ["app": "web"],
                controller: .init(kind: "ReplicaSet", name: "web"))
        }
    }

    private mutating func addEtcdFacts() {
        let controlPlane = state.machines.values.filter { $0.role == .controlPlane }.map(\.name).sorted()
        let members = controlPlane.enumerated().map { EtcdFacts.Member(id: UInt64($0.offset + 1), name: $0.element) }
        for member in members {
            guard var facts = observation.hosts[member.name]?.facts else { continue }
            facts.etcd = EtcdFacts(id: member.id, leader: 1, members: members)
            observation.hosts[member.name] = .reached(facts)
        }
    }
}
