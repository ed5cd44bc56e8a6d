import Bootstrap
public import ClusterModel

extension Plan {
    /// The note for a plan that names the services which its settings restart. A delivery compares all of a machine's files, and may find
    /// other changes. This isn't part of the steps' reasons, because `apply` compares those with the ones that an earlier release saved.
    public var noteOnOtherRestarts: Advice? {
        guard steps.contains(where: { $0.reason.field == SettingsChange.reasonField }) else { return nil }
        return "other services restart too if their files have changed, for example with a new release of Slipway"
    }

    /// Whether the plan gives a running kubelet a policy that it can only take after a drain. Applying such a plan is refused.
    public var needsRollOfAll: Bool {
        let drained = targets(of: .drainNode)
        return steps.contains { $0.reason.needsDrain == true && !drained.contains($0.machineName) }
    }
}
