public import ClusterModel

/// A plan that has passed the safety audit. Operations apply no other kind.
///
/// This module can't import the planner, so a mistake in the planner's reasoning isn't repeated here.
public struct AuditedPlan: Sendable {
    public let plan: Plan
    /// The Kubernetes release that the plan installs, if no machine has it yet.
    public let newRelease: KubernetesVersion?

    /// - Parameters:
    ///   - state: the stored state, or nil for a cluster that is deleted by its tags alone.
    ///   - desired: the spec that the plan leads to, or nil for the stored one.
    /// - Throws: `.refused` if the plan installs a new release without permission, and `.bug` if it breaks any other rule.
    public init(_ plan: Plan, state: ClusterState?, desired: Cluster? = nil, observation: Observation, permissions: Permissions) throws {
        self.plan = plan
        guard var state else {
            newRelease = nil
            guard plan.intent == .delete else { throw Self.failure(plan, "it changes a cluster that has no state") }
            return
        }
        state = state.refreshed(by: observation.cloud)
        if let desired {
            state.keepVersions(before: desired)
            state.desired = desired
        }
        let audit = Audit(plan, state: state, observation: observation, permissions: permissions)
        newRelease = audit.newRelease
        if let newRelease, let running = state.releaseBeforeUpgrade, !permissions.contains(.introduceRelease) {
            throw SlipwayError(
                .refused, at: Address(.cluster, state.name), doing: "checking the plan",
                cause: "the spec names Kubernetes \(newRelease), the machines run \(running), and this command doesn't upgrade them",
                hint: "upgrade first: \(slipway: "upgrade cluster \(state.name) --yes"); or keep the release: "
                    + "\(slipway: "set cluster \(state.name) kubernetesVersion=\(running)")")
        }
        if let violation = audit.violations.first { throw Self.failure(plan, violation) }
    }

    private static func failure(_ plan: Plan, _ cause: String) -> SlipwayError {
        SlipwayError(
            .bug, at: Address(.cluster, plan.cluster.name), doing: "checking the plan", cause: "the plan is unsafe: \(cause)",
            hint: "none of it was applied; this is a bug in Slipway, please report it")
    }
}
