import Bootstrap
public import ClusterModel

extension Plan {
    /// Whether the plan gives a running kubelet a policy that it can only take after a drain. Applying such a plan is refused.
    public var needsRollOfAll: Bool {
        let drained = targets(of: .drainNode)
        return steps.contains { step in
            step.reason.field == SettingsChange.reasonField && step.reason.new?.contains("; needs rolling-update --all") == true
                && !drained.contains(step.machineName)
        }
    }
}
