import Bootstrap
public import ClusterModel

/// The state and the observation that plans leave if they succeed. The later stages of a command are planned against them.
///
/// It covers machines, nodes and etcd's members, which decide what a later plan creates and disrupts. Pods stay where they were observed,
/// because only the scheduler knows where they go. Whatever couldn't be observed is assumed to work.
public struct Prediction: Sendable {
    public private(set) var state: ClusterState
    public private(set) var observation: Observation
    /// Whether a plan has created the cluster's secrets.
    public private(set) var createdSecrets = false
    private var records: [String: MachineRecord]
    private var nodes: [String: NodeObservation]
    private var members: [EtcdFacts.Member]
    /// Whether etcd runs, so that a plan can read `members`.
    private var knowsMembers: Bool

    /// Returns whether enough was observed to predict without assumptions.
    public static func isCertain(from seen: Observation) -> Bool {
        seen.cluster.api.status == .ready && ControlPlaneMembers.known(seen) != nil
    }

    public init(state: ClusterState, seen: Observation) {
        self.state = state.refreshed(by: seen.cloud)
        observation = seen
        records = seen.cloud.machines.keyed(by: \.name)
        nodes = seen.cluster.nodes.keyed(by: \.name)
        let known = ControlPlaneMembers.known(seen)
        let withData = state.machines.controlPlane.filter { $0.providerID != nil && seen.hosts[$0.name]?.facts?.hasEtcdData != false }
        members = known ?? withData.map { EtcdFacts.Member(id: 0, name: $0.name) }
        knowsMembers = known != nil
    }

    /// Applies a change that a run records outside its steps.
    public mutating func record(_ change: StateChange) { state.apply(change) }

    public mutating func apply(_ plan: Plan) throws {
        for step in plan.steps { try apply(step.action, to: step.machineName) }
        if plan.isDeferred(by: .bastion) { reachMachinesBehindBastion() }
        observation.cloud.machines = Array(records.values).sorted(byText: \.name)
        observation.cluster.nodes = Array(nodes.values).sorted(byText: \.name)
        let etcd = knowsMembers ? EtcdFacts(id: 0, leader: 0, members: members) : nil
        for entry in state.machines.controlPlane where observation.hosts[entry.name]?.facts != nil {
            changeFacts(of: entry.name) { $0.etcd = etcd }
        }
    }

    /// The switch has no default, so a new action has to state its effect.
    private mutating func apply(_ action: Action, to name: String) throws {
        switch action {
        case .cloud(.createMachine(let definition)): create(definition)
        case .cloud(.startMachine): records[name]?.status = .running
        case .cloud(.stopMachine):
            records[name]?.status = .stopped
            observation.hosts[name] = nil
        case .cloud(.resizeMachine(let type)):
            records[name]?.instanceType = type
            state.apply(.machineResized(name: name, instanceType: type))
        case .cloud(.deleteMachine):
            records[name] = nil
            observation.hosts[name] = nil
            observation.cloud.hostConditions?[name] = nil
            state.apply(.machineGone(name: name))
        case .cloud(.setRoute(let range, let machine)): observation.cloud.routes["\(range)"] = machine
        case .cloud(.deleteRoute(let range)): observation.cloud.routes["\(range)"] = nil
        case .machine(.connect): changeFacts(of: name) { _ in }
        case .machine(.installBinaries(let version)):
            let companions = try NodeBinaries(for: state.machines[name]?.role ?? .worker, version, of: state.desired.spec).companions
            changeFacts(of: name) {
                $0.binaries = version
                $0.companions = companions
            }
            if let held = state.machines[name]?.version, held != version { state.apply(.machineUpgrading(name: name)) }
        case .machine(.installContent(let digest)):
            changeFacts(of: name) {
                $0.specDigest = digest
                $0.damagedFiles = []
                $0.certificatesUntil = nil
                $0.certificatesFrom = nil
            }
        case .machine(.startServices(let services)): set(services, to: .active, on: name)
        case .machine(.stopServices(let services)): set(services, to: .inactive, on: name)
        case .machine(.startEtcd):
            set([.etcd], to: .active, on: name)
            knowsMembers = true
        case .etcd(.formEtcd(_, let names)): startEtcd(on: names)
        case .etcd(.restoreEtcd(_, let target, let former)): restore(onto: target, stopping: former)
        case .cluster(.waitForAPI): startAPI()
        case .record(.ensureSecrets): createdSecrets = true
        case .record(.markEtcd(let mark)): state.apply(.etcd(mark))
        case .record(.useIssuer(let url)): state.apply(.issuers(state.issuerRecord.signing(as: url)))
        case .etcd(.joinEtcd):
            // A member that was added but never started has no name.
            members = members.filter { $0.name != name && !$0.name.isEmpty } + [EtcdFacts.Member(id: 0, name: name)]
            changeFacts(of: name) {
                $0.hasEtcdData = true
                $0.isFormingEtcd = false
            }
            set([.etcd], to: .active, on: name)
        case .etcd(.leaveEtcd): members.removeAll { $0.name == name }
        case .cluster(.admitNode(let definition)): admit(name, as: definition)
        case .cluster(.deleteNode): nodes[name] = nil
        case .cluster(.uncordonNode):
            if nodes[name]?.annotations.removeValue(forKey: DesiredNode.cordonAnnotation) != nil { nodes[name]?.unschedulable = false }
            nodes[name]?.taints.removeAll { $0 == DesiredNode.leavingTaint }
        case .cluster(.validateNode): state.apply(.machineUpgraded(name: name))
        // A later step of the same plan completes or reverts these.
        case .machine(.stageBinaries), .etcd(.handOverEtcd), .cluster(.taintNode), .cluster(.cordonNode), .cluster(.drainNode): break
        // These belong to plans after which nothing is predicted.
        case .machine(.upgradePackages), .machine(.rebootMachine), .record(.markDeleting), .record(.forgetCluster): break
        // A later plan may repeat these, which disrupts no machine.
        case .cloud(.ensureNetwork), .cloud(.replacePolicies), .cloud(.deleteNetwork), .cloud(.deleteVolume), .cloud(.publishIssuer),
            .cloud(.withdrawIssuers),
            .machine(.storeRecoveryBundle), .cluster(.applyManifests), .cluster(.applyAddon), .cluster(.removeAddon),
            .cluster(.deleteKeptObjects), .cluster(.applyRelease), .cluster(.uninstallRelease), .cluster(.disownRelease),
            .cluster(.spreadDNS):
            break
        }
    }

    /// Adds a running machine. Its id and address are placeholders, because the planner only checks that it has them.
    private mutating func create(_ definition: DesiredMachine) {
        let name = definition.name
        let address = IPv4Address(rawValue: 0)
        let make = state.machines[name]?.make ?? state.desired.spec.template(of: definition.pool)
        // A host is matched with the spec by its address, so it must not get the placeholder.
        let entry = MachineEntry(definition, make: make, token: name, providerID: name, address: definition.host == nil ? address : nil)
        state.apply(.machineIntended(entry))
        records[name] = MachineRecord(
            name: name, providerID: name, zone: definition.zone, role: definition.role, instanceType: definition.instanceType,
            market: definition.market,
            address: address, status: .running, tags: [:])
    }

    private mutating func startEtcd(on names: [String]) {
        members = names.map { EtcdFacts.Member(id: 0, name: $0) }
        knowsMembers = true
        for name in names {
            changeFacts(of: name) { $0.hasEtcdData = true }
            set([.etcd], to: .active, on: name)
        }
    }

    /// Leaves one member of etcd and no API. The backup has other pods than those that were observed.
    private mutating func restore(onto target: String, stopping former: [String]) {
        for name in former {
            changeFacts(of: name) { $0.hasEtcdData = false }
            set([.etcd, .apiserver, .controllerManager, .scheduler], to: .inactive, on: name)
        }
        startEtcd(on: [target])
        observation.cluster.api.status = .unreachable
        observation.cluster.workload = nil
        nodes = [:]
    }

    /// An API that was down lists a ready node for every running machine.
    private mutating func startAPI() {
        knowsMembers = true
        guard observation.cluster.api.status != .ready else { return }
        observation.cluster.api.status = .ready
        for entry in state.machines.values where entry.isNode && nodes[entry.name] == nil && records[entry.name]?.status == .running {
            nodes[entry.name] = NodeObservation(name: entry.name, conditions: [Self.ready])
        }
    }

    private mutating func reachMachinesBehindBastion() {
        let running = state.machines.values.filter { $0.isNode && records[$0.name]?.status == .running }
        for entry in running where observation.hosts[entry.name]?.facts == nil {
            set(NodeService.node + (entry.role == .controlPlane ? NodeService.controlPlane : []), to: .active, on: entry.name)
        }
        if state.machines.controlPlane.allSatisfy({ records[$0.name]?.status != .stopped }) { knowsMembers = state.etcd.isInitialised }
    }

    private static let ready = NodeObservation.Condition(type: "Ready", status: "True")

    private mutating func admit(_ name: String, as definition: DesiredNode) {
        var node = nodes[name] ?? NodeObservation(name: name)
        let replaced = definition.staleTaints(on: node) + definition.taints + [DesiredNode.startupTaint]
        node.labels = NodeChange(of: node, to: definition).labels
        node.taints = node.taints.filter { !replaced.contains($0) } + definition.taints
        node.annotations.merge(definition.annotations) { $1 }
        node.providerID = state.machines[name]?.providerID
        node.podCIDR = "\(definition.podCIDR)"
        node.conditions = [Self.ready]
        nodes[name] = node
        state.apply(.machineServes(name: name))
    }

    private mutating func set(_ services: [NodeService], to status: ServiceState, on name: String) {
        changeFacts(of: name) { facts in
            for service in services { facts.services[service] = status }
        }
    }

    /// Changes the facts of a machine. One that was stopped, unreachable or absent accepts logins from here on.
    private mutating func changeFacts(of name: String, _ change: (inout HostFacts) -> Void) {
        let isMember = members.contains { $0.name == name }
        var facts = observation.hosts[name]?.facts ?? HostFacts(specDigest: nil, services: [:], hasEtcdData: isMember)
        change(&facts)
        observation.hosts[name] = .reached(facts)
    }
}
