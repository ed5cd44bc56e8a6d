import ClusterModel

/// A machine that is taken out of service.
struct Retirement {
    /// The first thing that happens to the machine.
    enum Method: Equatable {
        case drain
        /// The machine is stopped through the cloud, because nothing on it responds.
        case stop
        /// The machine isn't running, so only its records are removed.
        case unlist
    }

    var entry: MachineEntry
    var reason: Reason
    var condition: MachineCondition
    /// Whether the machine exists, as opposed to only its intent.
    var isCreated: Bool

    init(_ situation: MachineSituation, _ entry: MachineEntry, reason: Reason) {
        self.entry = entry
        self.reason = reason
        condition = situation.condition
        isCreated = entry.providerID != nil || situation.record != nil
    }

    var method: Method {
        if condition.canBeDrained {
            .drain
        } else if condition.mustBeStoppedFirst {
            .stop
        } else {
            .unlist
        }
    }

    /// Whether logins work, so that services can be stopped gracefully.
    var isReached: Bool { condition.login != .failed }
}

/// A machine and its replacement.
struct Swap {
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
