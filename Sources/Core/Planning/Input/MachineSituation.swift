public import ClusterModel

/// A desired machine together with its recorded and observed state. It is a class, because it is large and is passed around constantly.
final class MachineSituation: Sendable {
    let definition: DesiredMachine
    let entry: MachineEntry?
    let record: MachineRecord?
    let facts: HostFacts?
    let unreachable: String?
    let node: NodeObservation?
    let condition: MachineCondition

    init(_ definition: DesiredMachine, input: PlanningInput) {
        self.definition = definition
        entry = input.state.machines[definition.name]
        record = input.seen.machines[definition.name]
        node = input.seen.nodes[definition.name]
        let host = input.observation.hosts[definition.name]
        condition = MachineCondition(entry, record: record, host: host, node: node)
        facts = host?.facts
        if case .unreachable(let reason)? = host { unreachable = reason.text } else { unreachable = nil }
    }

    var isLost: Bool { condition.isLost }
    var needsCreation: Bool { entry?.providerID == nil }
    var needsStart: Bool { condition.power == .stopped && !needsCreation }
    /// Whether the machine couldn't be inspected, because it is stopped or unreachable.
    var lacksFacts: Bool { facts == nil }

    var isBroken: Bool { condition.isBroken }

    /// Whether this is a worker on an unreachable host. Waiting for it would block everything else.
    var isSilentWorker: Bool { condition.isSilentHost && definition.role == .worker }

    /// Whether the node is ready and admitted.
    var isReady: Bool { node?.isServing == true }

    /// Whether the node accepts pods, or will once an earlier run's cordon is removed.
    var willTakePods: Bool { condition.runsPods && (node?.unschedulable == false || isMarkedByRoll) }

    var isMarkedByRoll: Bool { node?.isMarkedByRoll == true }

    func isActive(_ service: NodeService) -> Bool { facts?.services[service] == .active }
}

extension MachineEntry {
    /// Returns whether the machine was created but the cloud no longer has it.
    /// - Parameter record: The cloud's machine with this name, if any.
    func isLost(seen record: MachineRecord?) -> Bool { self.providerID != nil && (record == nil || record?.status == .terminated) }

    /// The words for a machine that its provider doesn't list. An existing host has no cloud that could lose it.
    public var absence: String { absence(inCloud: "the cloud does not have it") }

    /// Steps keep their own words, because `apply` compares their reasons with the ones that an earlier release saved.
    func absence(inCloud: String) -> String { self.host == nil ? inCloud : "its host is gone or was wiped" }
}

extension [MachineRecord] {
    /// - Throws: `.unreachable` if the cloud can't report the status of one of the machines.
    func refuseUnknown() throws {
        if let unknown = first(where: { $0.status == .unknown }) {
            throw SlipwayError(
                .unreachable, at: Address(.machine, unknown.name), doing: "observing",
                cause: "the cloud cannot report whether it is running",
                hint: "Slipway makes no changes while a machine's status is unknown; try again")
        }
    }
}

extension NodeObservation {
    /// Whether the node has a taint or cordon from a rolling update.
    var isMarkedByRoll: Bool { annotations[DesiredNode.cordonAnnotation] != nil || taints.contains(DesiredNode.leavingTaint) }
}
