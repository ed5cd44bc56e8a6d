import ClusterModel

extension PlanningInput {
    /// Returns the observation with every field that planning may not use cleared. A saved plan's fingerprint then covers exactly the
    /// inputs of the plan.
    static func facts(of observation: Observation, state: ClusterState, content: DesiredContent) -> Observation {
        var facts = observation
        facts.cloud.network?.tags = (observation.cloud.network?.tags ?? [:]).filter { key, _ in
            key == Tag.etcdMark || key.hasPrefix(Tag.highWaterPrefix)
        }
        facts.cloud.machines = observation.cloud.machines.map { $0.planningView(isKnown: state.machines[$0.name] != nil) }
            .sorted(byText: \.name)
        // Endpoint membership is already reflected in each machine's services.
        facts.cloud.endpointMachines = nil
        facts.cloud.addressHolder = nil
        facts.hosts = observation.hosts.mapValues(\.planningView)
        keepOneViewOfMembers(&facts.hosts)
        facts.cluster.api.details = []
        facts.cluster.controlPlane = [:]
        facts.cluster.names = nil
        facts.cluster.idleObjects = nil
        let needs = (observation.cluster.addonNeeds ?? [:]).filter { name, _ in !content.addons.contains { $0.name == name } }
        facts.cluster.addonNeeds = needs.isEmpty ? nil : needs
        for index in (facts.cluster.workload?.pods ?? []).indices {
            facts.cluster.workload?.pods[index].waiting = nil
            facts.cluster.workload?.pods[index].details = nil
            facts.cluster.workload?.pods[index].traits = nil
        }
        facts.cluster.nodes = observation.cluster.nodes.map { node in
            node.planningView(wanted: state.machines[node.name].map { content.node($0.definition) })
        }.sorted(byText: \.name)
        return facts
    }

    /// Keeps only one member's view of etcd: the first that has a leader.
    private static func keepOneViewOfMembers(_ hosts: inout [String: HostObservation]) {
        let counting = ControlPlaneMembers.reporter(among: hosts)
        for (name, host) in hosts where name != counting {
            guard case .reached(var facts) = host, facts.etcd != nil else { continue }
            facts.etcd = nil
            hosts[name] = .reached(facts)
        }
    }
}

extension Array {
    /// Returns the elements in a stable order. Only their positions are sorted, because moving large values is most of an ordinary sort.
    func sorted(byText text: (Element) -> String) -> [Element] {
        let texts = map(text)
        return indices.sorted { texts[$0] < texts[$1] }.map { self[$0] }
    }
}

extension MachineRecord {
    /// - Parameter isKnown: Whether the machine is in the state, which has its other details.
    fileprivate func planningView(isKnown: Bool) -> MachineRecord {
        var record = MachineRecord(
            name: name, providerID: "", zone: "", role: .worker, instanceType: "", address: IPv4Address(rawValue: 0), status: status,
            tags: isKnown ? [:] : tags.filter { $0.key == Tag.podCIDR })
        record.isSilent = isSilent
        return record
    }
}

extension HostObservation {
    fileprivate var planningView: HostObservation {
        guard case .reached(var facts) = self else { return self }
        facts.bootID = ""
        facts.time = nil
        // `RollbackGuard` has already checked these.
        facts.secrets = nil
        facts.release = nil
        facts.issuers = nil
        facts.backupAge = nil
        facts.unsentBackupAge = nil
        facts.diskUsed = nil
        facts.needsReboot = nil
        facts.etcd = facts.etcd.map { etcd in
            EtcdFacts(
                id: 0, leader: etcd.leader.map { _ in 0 },
                members: etcd.members.map { .init(id: 0, name: $0.name, isLearner: $0.isLearner) }.sorted { $0.name < $1.name })
        }
        return .reached(facts)
    }
}

extension NodeObservation {
    /// - Parameter wanted: The desired node, or nil if its machine isn't in the state.
    fileprivate func planningView(wanted: DesiredNode?) -> NodeObservation {
        let recorded = [DesiredNode.labelsAnnotation, DesiredNode.taintsAnnotation]
        let byHand = wanted.map { customMetadata(besides: $0) } ?? CustomNodeMetadata()
        let listed = items(of: DesiredNode.labelsAnnotation)
        let ownLabels = labels.filter { wanted?.labels[$0.key] != nil || byHand.labels[$0.key] != nil || listed.contains($0.key) }
        var ownTaints = taints
        if !taints.isEmpty {
            let known: [Taint] = (wanted?.taints ?? []) + [DesiredNode.startupTaint, DesiredNode.leavingTaint] + byHand.taints
            let texts = Set(known.map(\.description) + items(of: DesiredNode.taintsAnnotation))
            ownTaints.removeAll { !texts.contains($0.description) }
        }
        var facts = NodeObservation(
            name: name, providerID: providerID, podCIDR: podCIDR, labels: ownLabels,
            annotations: annotations.filter { recorded.contains($0.key) }, taints: ownTaints,
            unschedulable: unschedulable,
            conditions: conditions.filter { $0.type == "Ready" }.prefix(1).map { .init(type: $0.type, status: $0.status) })
        // Planning doesn't care which run cordoned the node.
        if annotations[DesiredNode.cordonAnnotation] != nil { facts.annotations[DesiredNode.cordonAnnotation] = "" }
        if isExcludedFromLoadBalancers { facts.labels[DesiredNode.excludeFromLoadBalancersLabel] = DesiredNode.leavingValue }
        return facts
    }
}
