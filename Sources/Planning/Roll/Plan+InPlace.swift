public import ClusterModel

extension Plan {
    /// The machines that it takes out of service and brings back. Unlike a new machine, they show no sign of that to the next plan.
    public var changedInPlace: Set<String> {
        let drained = steps.filter { $0.action.name == .drainNode }.map(\.address.name)
        let removed = steps.filter { $0.action.name == .deleteMachine }.map(\.address.name)
        return Set(drained).subtracting(removed)
    }
}
