import ClusterModel

/// An in-place change to a machine. Without a new size or release, the machine is only drained and its services are restarted.
struct InPlaceChange {
    /// The point at which the change can be made.
    enum Turn {
        case now
        /// The machine has to be started anyway. It is resized before the start, but upgraded only once it is in service.
        case afterStart
        /// The change needs a login, and the machine is unreachable.
        case never
    }

    var machine: Retirement
    /// The new instance type, or nil if it is unchanged and the machine keeps running.
    var instanceType: String?
    var turn: Turn

    /// - Parameter instanceType: The pool's instance type.
    init(_ machine: Retirement, instanceType: String, input: PlanningInput) {
        let entry = machine.entry
        self.machine = machine
        self.instanceType = instanceType == entry.instanceType ? nil : instanceType

        // Some binaries may be from another release, so nothing may start until all are installed.
        let lacksNode = input.knowsWorkload && input.seen.nodes[entry.name] == nil
        let isUnfinished = entry.isUpgrading == true || lacksNode
        turn =
            if machine.method == .unlist {
                .afterStart
            } else if self.instanceType == nil, !machine.isReached {
                .never
            } else if isUnfinished, !input.desired.spec.cloud.provider.traits.createsMachines {
                .afterStart
            } else {
                .now
            }
    }

    /// The machine after the change.
    var definition: DesiredMachine {
        var definition = machine.entry.definition
        definition.instanceType = instanceType ?? definition.instanceType
        definition.version = nil
        return definition
    }

    /// The machine after its start, if the change has to wait for that.
    var started: DesiredMachine {
        var definition = machine.entry.definition
        if machine.method == .unlist, let instanceType {
            definition.instanceType = instanceType
        }
        return definition
    }
}
