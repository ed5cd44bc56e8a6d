import ClusterModel
import Foundation
import TestSupport

@testable import Planning

/// A model of a cluster for planner tests. Performing a step changes the next observation, as the real drivers would.
struct ModelCluster {
    var desired: Cluster
    var state: ClusterState
    var observation = Observation(cloud: CloudObservation())
    var hasSecrets = false
    /// Names of etcd's members.
    var etcdMembers: [String] = []
    /// The facts of stopped machines, which are restored when they start.
    private var disks: [String: HostFacts] = [:]
    var now = Date(timeIntervalSince1970: 1_800_000_000)

    init(_ desired: Cluster = Fixtures.cluster()) {
        self.desired = desired
        state = ClusterState(lineage: "lineage", uid: "0011aabb", desired: desired)
    }

    static let content = DesiredContent(
        specDigests: { machines in machines.map { .success("digest-of-\($0.name)") } },
        node: { definition in DesiredNode(podCIDR: definition.podCIDR, labels: ["slipway.dev/pool": definition.pool], taints: []) },
        manifestsDigest: "manifests", recoveryDigest: "kit")

    var input: PlanningInput {
        PlanningInput(
            desired: desired, state: state, observation: observation, hasSecrets: hasSecrets, content: ModelCluster.content, now: now)
    }

    func plan() throws -> Plan { try Planner.converge(input, intent: .update) }

    /// Plans and performs all steps, replanning while parts of the plan are deferred.
    mutating func converge() throws {
        for _ in 1...4 {
            let plan = try plan()
            for step in plan.steps { perform(step) }
            guard plan.isDeferred else { return }
        }
    }

    mutating func perform(_ step: Step) {
        let name = step.address.name
        switch step.action {
        case .cloud(.publishIssuer):
            if let issuer = TokenIssuer(desired.spec, uid: state.uid) { state.apply(.issuers(state.issuerRecord.publishing(issuer))) }
        case .record(.useIssuer(let url)): state.apply(.issuers(state.issuerRecord.signing(as: url)))
        case .cloud(.withdrawIssuers), .cloud(.replacePolicies), .machine(.stageBinaries), .machine(.upgradePackages),
            .machine(.rebootMachine):
            break
        case .record(.ensureSecrets): hasSecrets = true
        case .cloud(.ensureNetwork(let cidr, _, _)):
            let record =
                state.network
                ?? NetworkRecord(
                    id: "net", cidr: cidr ?? Fixtures.cidr("100.96.8.0/24"), gateway: Fixtures.address("100.96.8.1"),
                    apiAddress: "100.96.8.2")
            state.apply(.network(record))
            let tags = observation.cloud.network?.tags ?? [:]
            observation.cloud.network = .init(
                record: record, isUp: true, tags: tags, parts: (try? desired.spec.networkParts()) ?? nil)
        case .cloud(.createMachine(let definition)):
            create(definition)
        case .cloud(.startMachine):
            guard let index = observation.cloud.machines.firstIndex(where: { $0.name == name }) else { return }
            observation.cloud.machines[index].status = .running
            if let facts = disks.removeValue(forKey: name) {
                observation.hosts[name] = .reached(facts)
                let units = observation.cloud.machines[index].role == .controlPlane ? NodeService.controlPlane : []
                change(name) { facts in for service in units + NodeService.node { facts.services[service] = .active } }
            }
        case .cloud(.setRoute(let podCIDR, let machine)): observation.cloud.routes["\(podCIDR)"] = machine
        case .machine(.installBinaries(let version)): change(name) { $0.binaries = version }
        case .machine(.installContent(let digest)):
            change(name) {
                $0.specDigest = digest
                $0.damagedFiles = []
                $0.certificatesUntil = nil
            }
        case .machine(.storeRecoveryBundle(let digest)): change(name) { $0.recoveryDigest = digest }
        case .machine(.startServices(let services)):
            let machine = String(name.split(separator: "/")[0])
            change(machine) { facts in for service in services { facts.services[service] = .active } }
            if services.contains(.etcd), etcdMembers.contains(machine) {
                formed(machine)
                updateMemberLists()
            }
        case .etcd(.formEtcd(_, let members)):
            for member in members { formed(member) }
            etcdMembers = members
            updateMemberLists()
        case .etcd(.joinEtcd):
            formed(name)
            etcdMembers.append(name)
            updateMemberLists()
        case .etcd(.leaveEtcd):
            etcdMembers.removeAll { $0 == name }
            updateMemberLists()
        case .machine(.startEtcd):
            let machine = String(name.split(separator: "/")[0])
            guard etcdMembers.contains(machine) else { return }
            formed(machine)
            updateMemberLists()
        case .machine(.stopServices(let services)):
            let machine = String(name.split(separator: "/")[0])
            change(machine) { facts in for service in services { facts.services[service] = .inactive } }
        case .cluster(.deleteNode): observation.cluster.nodes.removeAll { $0.name == name }
        case .cloud(.deleteRoute(let podCIDR)): observation.cloud.routes["\(podCIDR)"] = nil
        case .cloud(.deleteMachine):
            state.apply(.machineGone(name: name))
            observation.cloud.machines.removeAll { $0.name == name }
            observation.hosts[name] = nil
        case .record(.markEtcd(let mark)):
            state.apply(.etcd(mark))
            observation.cloud.network?.tags[Tag.etcdMark] = mark.tag
        case .cluster(.waitForAPI): observation.cluster.api = APIHealth(status: .ready)
        case .cluster(.applyManifests(let digest)): observation.cluster.manifestsDigest = digest
        case .cluster(.applyAddon(let digest, _, _)):
            observation.cluster.addons = (observation.cluster.addons ?? [:]).merging([name: digest]) { $1 }
        case .cluster(.removeAddon): observation.cluster.addons?[name] = nil
        case .cluster(.admitNode(let definition)):
            // Admission clears the markers of a roll.
            observation.cluster.nodes.removeAll { $0.name == name }
            observation.cluster.nodes.append(
                NodeObservation(
                    name: name, providerID: state.machines[name]?.providerID, podCIDR: "\(definition.podCIDR)", labels: definition.labels,
                    conditions: [.init(type: "Ready", status: "True")]))
        case .cloud(.stopMachine):
            guard let index = observation.cloud.machines.firstIndex(where: { $0.name == name }) else { return }
            observation.cloud.machines[index].status = .stopped
            disks[name] = observation.hosts[name]?.facts
            observation.hosts[name] = nil
        case .cluster(.taintNode): node(name) { $0.taints.append(DesiredNode.leavingTaint) }
        case .cluster(.cordonNode):
            node(name) { node in
                node.unschedulable = true
                node.annotations[DesiredNode.cordonAnnotation] = "run"
            }
        case .cluster(.uncordonNode):
            node(name) { node in
                node.unschedulable = false
                node.annotations[DesiredNode.cordonAnnotation] = nil
                node.taints.removeAll { $0 == DesiredNode.leavingTaint }
            }
        case .cloud(.resizeMachine(let instanceType)):
            state.apply(.machineResized(name: name, instanceType: instanceType))
            guard let index = observation.cloud.machines.firstIndex(where: { $0.name == name }) else { return }
            observation.cloud.machines[index].instanceType = instanceType
        case .machine(.connect), .etcd(.handOverEtcd), .etcd(.restoreEtcd), .cluster(.drainNode), .cluster(.validateNode),
            .cluster(.deleteKeptObjects), .cluster(.applyRelease), .cluster(.uninstallRelease), .cluster(.disownRelease),
            .cluster(.spreadDNS), .record(.markDeleting), .record(.forgetCluster), .cloud(.deleteNetwork), .cloud(.deleteVolume):
            break
        }
    }

    mutating func node(_ name: String, _ change: (inout NodeObservation) -> Void) {
        guard let index = observation.cluster.nodes.firstIndex(where: { $0.name == name }) else { return }
        change(&observation.cluster.nodes[index])
    }

    private mutating func create(_ definition: DesiredMachine) {
        let address = Fixtures.cidr("100.96.8.0/24").address(at: 11 + observation.cloud.machines.count) ?? Fixtures.address("100.96.8.250")
        let entry = MachineEntry(
            definition, make: desired.spec.cloud.settings.make, token: "token")
        state.apply(.machineIntended(entry))
        state.apply(.machineMade(name: definition.name, providerID: "local:///\(definition.name)", address: address))
        observation.cloud.machines.append(
            MachineRecord(
                name: definition.name, providerID: "local:///\(definition.name)", zone: definition.zone, role: definition.role,
                instanceType: definition.instanceType, market: definition.market, address: address, status: .running, tags: [:]))
        observation.hosts[definition.name] = .reached(HostFacts(specDigest: nil, services: [:]))
    }

    mutating func change(_ machine: String, _ change: (inout HostFacts) -> Void) {
        var facts = observation.hosts[machine]?.facts ?? HostFacts(specDigest: nil, services: [:])
        change(&facts)
        observation.hosts[machine] = .reached(facts)
    }

    /// Makes every running member report the current member list.
    mutating func updateMemberLists() {
        let listed = etcdMembers.enumerated().map { EtcdFacts.Member(id: UInt64($0.offset + 1), name: $0.element) }
        for (name, host) in observation.hosts where host.facts?.services[.etcd] == .active {
            change(name) { $0.etcd = EtcdFacts(id: listed.first { $0.name == name }?.id ?? 0, leader: 1, members: listed) }
        }
    }

    private mutating func formed(_ member: String) {
        change(member) { facts in
            facts.hasEtcdData = true
            facts.services[.etcd] = .active
        }
    }

    /// Stops all machines and takes the network down, like a reboot of the host.
    mutating func reboot() {
        observation.cloud.network?.isUp = false
        for index in observation.cloud.machines.indices { observation.cloud.machines[index].status = .stopped }
        observation.hosts = [:]
        observation.cluster = .unknown
    }
}
