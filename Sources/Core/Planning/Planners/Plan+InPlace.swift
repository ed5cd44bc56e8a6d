public import ClusterModel

extension Plan {
    /// The machines that the plan drains and returns to service. Unlike with a replacement, the next plan can't tell that this happened.
    public var changedInPlace: Set<String> {
        targets(of: .drainNode).subtracting(targets(of: .deleteMachine))
    }
}
