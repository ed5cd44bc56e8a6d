import ClusterModel

extension Step {
    /// Returns the error for a step that was passed to the wrong driver.
    func wrongDriverError(to kind: Action.Kind) -> SlipwayError {
        SlipwayError(.bug, doing: action.name.rawValue, cause: "the driver '\(kind.rawValue)' has no such action")
    }
}
