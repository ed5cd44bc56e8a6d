public import ClusterModel

extension Plan {
    /// The machines that it takes out of service and brings back. Unlike a new machine, they show no sign of that to the next plan.
    public var changedInPlace: Set<String> {
        targets(of: .drainNode).subtracting(targets(of: .deleteMachine))
    }
}
