import ClusterModel

/// A machine that is taken out of service.
struct Retirement: Equatable {
    enum Condition: Equatable {
        /// The machine's pods can be evicted.
        case alive
        /// The machine is running, but neither kubelet nor SSH responds, so it is first stopped through the cloud.
        case hung
        /// The machine isn't running, so there is nothing to drain.
        case dead
    }

    var entry: MachineEntry
    var reason: Reason
    var condition: Condition
    /// Whether the machine exists, as opposed to only its intent.
    var isCreated: Bool
    /// Whether logins work, so that services can be stopped gracefully.
    var isReached: Bool
    /// Whether the machine is stopped through the cloud after its drain, before its node is deleted. A dead or unreachable kubelet would
    /// leave containers running while Kubernetes starts the same pods elsewhere.
    var stopsThroughCloud: Bool
    /// Whether the node is not ready, or is about to be reported as not ready.
    var isDown: Bool

    init(_ situation: MachineSituation, _ entry: MachineEntry, reason: Reason, input: PlanningInput) {
        self.entry = entry
        self.reason = reason
        isCreated = entry.providerID != nil || situation.record != nil
        condition =
            if entry.providerID == nil || situation.record?.status != .running {
                .dead
            } else if situation.health == .hung {
                .hung
            } else {
                .alive
            }
        isReached = situation.unreachable == nil
        let isKubeletDown = input.seen.nodes[entry.name]?.isReady != true || situation.lacksKubelet
        isDown = condition != .alive || isKubeletDown
        stopsThroughCloud = !isReached || isKubeletDown
    }
}

/// A machine and its replacement.
struct Swap: Equatable {
    enum Style: Equatable {
        /// The new machine is admitted before the old one is removed.
        case surge
        /// The old machine is removed first.
        case unavailable
    }

    var old: Retirement
    var new: DesiredMachine
    var style: Style
}
