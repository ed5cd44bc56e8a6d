public import ClusterModel

/// The rules for an even number of control plane hosts, which is what remains until a lost host is replaced.
public enum EvenControlPlane {
    /// Returns the spec's number of control plane hosts, if it is even.
    static func count(in spec: ClusterSpec) -> Int? {
        guard spec.cloud.provider.traits.usesExistingHosts else { return nil }
        let count = spec.controlPlane.count
        return count.isMultiple(of: 2) ? count : nil
    }

    /// - Parameter existing: The size of the control plane so far, or zero if etcd hasn't formed.
    /// - Throws: `.invalidSpec` if the control plane would be created with an even size, or grow to one.
    public static func check(_ desired: Cluster, existing: Int) throws {
        guard let count = count(in: desired.spec), count > existing else { return }
        throw SlipwayError(
            .invalidSpec, at: Address(.cluster, desired.name), doing: "checking the control plane",
            cause: "an even number of control plane nodes (\(count)) survives no more failures than \(count - 1), "
                + "and is only for a cluster that has lost a host",
            hint: "give the control plane \(count - 1) or \(count + 1) hosts")
    }

    /// Returns the risk of running with the spec's number of hosts, and its remedy. Nil if the number is odd.
    static func risk(of cluster: Cluster) -> (cause: String, remedy: Advice)? {
        guard let count = count(in: cluster.spec) else { return nil }
        let effect = count == 2 ? "the API is down whenever either is" : "it survives no more failures than with \(count - 1)"
        return (
            cause: "the control plane has \(count) nodes, so \(effect)",
            remedy: "add a host to controlPlane.hosts, and set controlPlane.count to \(count + 1)"
        )
    }

    /// Returns the warnings for a plan with these steps.
    static func warnings(for steps: [Step], _ input: PlanningInput) -> [Advice] {
        guard let risk = risk(of: input.desired) else { return [] }

        var warnings: [Advice] = ["\(risk.cause); when you can, \(risk.remedy)"]
        let needsEveryMember = count(in: input.desired.spec) == 2
        if needsEveryMember, mayStopEtcd(steps, input) {
            let outage: Advice =
                "if etcd restarts or its host reboots, the API does not answer until it is back; "
                + "in case it never is, take a backup first: \(slipway: "backup cluster \(input.state.name)")"
            warnings.append(outage)
        }
        return warnings
    }

    private static func mayStopEtcd(_ steps: [Step], _ input: PlanningInput) -> Bool {
        let restarts: Set<Action.Name> = [.installContent, .handOverEtcd, .rebootMachine]
        return steps.contains { step in
            guard restarts.contains(step.action.name) else { return false }
            guard input.state.machines[step.machineName]?.role == .controlPlane else { return false }
            return input.observation.hosts[step.machineName]?.facts?.services[.etcd] == .active
        }
    }
}
