import ClusterModel
import Planning

/// A plan, with everything that it was based on.
struct Planned: Sendable {
    var plan: Plan
    /// The spec that the plan leads to.
    let desired: Cluster
    let state: ClusterState
    /// The admitted observation, or a prediction of it.
    let seen: Observation
    /// The part of the observation that the planner was given.
    let facts: Observation
    let consents: Consents
}
