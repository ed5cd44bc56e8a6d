import ClusterModel

/// A machine that leaves.
struct Retirement: Equatable {
    enum Condition: Equatable {
        /// Its pods can be asked to go.
        case alive
        /// It runs, but neither its kubelet nor a login answers: it is stopped from outside first.
        case hung
        /// It does not run: nothing is left on it that could be drained.
        case dead
    }

    var entry: MachineEntry
    var reason: Reason
    var condition: Condition
    /// False while there is only the intent to make it.
    var isCreated: Bool
    /// Whether what runs on it can be stopped in order: somebody can log in.
    var isReached: Bool
    /// Whether its cloud stops it before its node goes, although its pods can be asked to go. A kubelet that is dead, or that nobody can
    /// stop, leaves containers running while Kubernetes starts the same pods elsewhere.
    var stopsFromOutside: Bool
    /// Whether its node is not ready, or will be seen so soon.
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
        isDown = condition != .alive || input.seen.nodes[entry.name]?.isReady != true
        stopsFromOutside = !isReached || input.seen.nodes[entry.name]?.isReady != true
    }
}

/// A machine and the one that takes its place.
struct Swap: Equatable {
    enum Style: Equatable {
        /// The new machine is admitted before the old one goes.
        case surge
        /// The old machine goes first.
        case unavailable
    }

    var old: Retirement
    var new: MachineDesign
    var style: Style
}
