import ClusterModel

extension Step {
    /// What a driver says to a step of another.
    func foreign(to kind: Action.Kind) -> SlipwayError {
        SlipwayError(.bug, doing: action.name.rawValue, cause: "the driver '\(kind.rawValue)' has no such action")
    }
}
