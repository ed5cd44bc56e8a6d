import ClusterModel

/// A machine that is changed where it is. With neither another size nor another release it is drained and its services are restarted.
struct InPlaceChange: Equatable {
    /// When the change can be made.
    enum Turn {
        case now
        /// The machine is started anyway. It gets its size on the way, and a release only once it serves.
        case afterStart
        /// It needs a login, and nobody can log in.
        case never
    }

    var machine: Retirement
    /// Nil: its size stays, and the machine keeps running.
    var instanceType: String?
    var turn: Turn

    /// - Parameter instanceType: what its pool is made of.
    init(_ machine: Retirement, instanceType: String, input: PlanningInput) {
        let entry = machine.entry
        self.machine = machine
        self.instanceType = instanceType == entry.instanceType ? nil : instanceType
        // Half of its binaries may be of another release: nothing of it may be started before all are there.
        let isUnfinished = entry.isUpgrading == true || input.seen.nodes[entry.name] == nil
        turn =
            if machine.condition == .dead {
                .afterStart
            } else if self.instanceType == nil, !machine.isReached {
                .never
            } else if isUnfinished, !input.desired.spec.cloud.provider.traits.makesMachines {
                .afterStart
            } else {
                .now
            }
    }

    /// What it is to be.
    var design: MachineDesign {
        var design = machine.entry.design
        design.instanceType = instanceType ?? design.instanceType
        design.version = nil
        return design
    }

    /// What it is once it was started, where the change has to wait for that.
    var started: MachineDesign {
        var design = machine.entry.design
        if machine.condition == .dead { design.instanceType = instanceType ?? design.instanceType }
        return design
    }
}
