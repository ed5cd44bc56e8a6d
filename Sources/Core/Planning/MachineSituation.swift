import ClusterModel

/// One machine of the fleet beside what was observed of it.
struct MachineSituation {
    var design: MachineDesign
    var entry: MachineEntry?
    var record: MachineRecord?
    var facts: HostFacts?
    var unreachable: String?
    var node: NodeObservation?
    var health: MachineHealth

    init(_ design: MachineDesign, input: PlanningInput) {
        self.design = design
        entry = input.state.machines[design.name]
        record = input.seen.machines[design.name]
        node = input.seen.nodes[design.name]
        health = MachineHealth(role: design.role, record: record, host: input.observation.hosts[design.name], node: node)
        switch input.observation.hosts[design.name] {
        case .reached(let facts): self.facts = facts
        case .unreachable(let reason): unreachable = reason
        case nil: break
        }
    }

    /// It was made once, and its cloud no longer has it.
    var isLost: Bool { entry?.isLost(seen: record) ?? false }
    var needsCreation: Bool { !isLost && (record == nil || record?.status == .terminated || entry?.providerID == nil) }
    var needsStart: Bool { record?.status == .stopped && !needsCreation }
    /// Nothing about its inside is known: it is not running, or does not answer.
    var isOpaque: Bool { facts == nil }

    var isBroken: Bool { health.isBroken(node: node) }

    /// A worker on a host that doesn't answer. Only its owner can replace it, and waiting for it would hold up everything else.
    var isSilentHost: Bool { record?.isSilent == true && design.role == .worker && entry?.isNew != true }

    /// Whether its node is ready and admitted.
    var isReady: Bool { node?.isServing == true }

    var takesPods: Bool { record?.status == .running && isReady && node?.unschedulable == false }

    /// Whether it takes pods, or will once the cordon of an earlier run is removed.
    var willTakePods: Bool { takesPods || (record?.status == .running && isReady && isMarkedByRoll) }

    var isMarkedByRoll: Bool { node?.isMarkedByRoll == true }

    func isActive(_ service: NodeService) -> Bool { facts?.services[service] == "active" }
}

extension MachineEntry {
    /// It was made once, and its cloud no longer has it.
    /// - Parameter record: what the cloud has under its name; nil for nothing.
    func isLost(seen record: MachineRecord?) -> Bool { self.providerID != nil && (record == nil || record?.status == .terminated) }
}

extension [MachineRecord] {
    /// - Throws: `.unreachable` when the cloud cannot say of one of them whether it runs.
    func refuseUnknown() throws {
        if let unknown = first(where: { $0.status == .unknown }) {
            throw SlipwayError(
                .unreachable, at: Address(.machine, unknown.name), doing: "observing", cause: "its cloud cannot say whether it runs",
                hint: "nothing is done to a cluster with a machine in an unknown state; try again")
        }
    }
}
