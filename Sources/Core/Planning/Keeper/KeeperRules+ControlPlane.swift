import ClusterModel
import Foundation

/// The rules for repairing the control plane, which the spec has to ask for.
extension KeeperRules {
    /// The verdict while the control plane awaits a rolling update. A new machine would roll out a change that the operator has put off.
    var outdatedControlPlaneVerdict: KeeperVerdict? {
        guard observation.policy.controlPlane, observation.createsMachines else { return nil }
        return observation.outdated[MachineRole.controlPlanePool].map { difference in
            .needsPerson(
                "control plane machines differ from the spec (\(difference)), so none is replaced; "
                    + "see: \(slipway: "rolling-update cluster \(observation.cluster)")")
        }
    }

    /// The verdict if exactly one control plane machine has failed and the others form a healthy quorum. Nil if an operator is needed.
    var controlPlaneRepairVerdict: KeeperVerdict? {
        guard observation.policy.controlPlane, observation.createsMachines else { return nil }
        let pool = MachineRole.controlPlanePool
        let unfinished: KeeperRepair? = history.unfinished.first { $0.pool == pool }
        let own = Set((unfinished?.machines ?? []) + (unfinished?.made ?? []))
        let others = observation.members(of: pool).filter { !own.contains($0.name) }
        let failed = others.filter {
            $0.isNew || $0.condition != .healthy || $0.isOutOfQuorum || $0.lacksAPI || observation.unreachableControlPlane.contains($0.name)
        }
        let healthy: Int = others.count - failed.count
        let hasQuorum = EtcdQuorum(voters: observation.controlPlaneCount).isMet(by: healthy)
        guard hasQuorum, healthy == observation.controlPlaneCount - 1 else { return nil }
        if let unfinished { return failed.isEmpty ? outdatedControlPlaneVerdict ?? resumed(unfinished) : nil }
        guard failed.count == 1, let machine = failed.first, !machine.isNew else { return nil }
        if machine.condition == .stopped { return stoppedVerdict(machine) }
        // A machine that accepts logins may still be a working etcd member, whatever its node reports.
        guard machine.condition == .gone || machine.condition == .hung else { return nil }
        if let problem = outdatedControlPlaneVerdict?.problem { return .needsPerson("\(text([machine])), but \(problem)") }
        if let verdict = exemption(of: machine) ?? massFailureVerdict { return verdict }
        let repair = KeeperRepair(kind: machine.condition == .gone ? .gone : .hung, pool: pool, machines: [machine.name])
        // The replacement needs the same zone, or another zone's failure would cost the quorum.
        if failingZones(for: repair).contains(machine.zone) {
            return .held("\(text([machine])), and most machines in its zone have failed")
        }
        guard replaced(.gone, in: pool).isEmpty, replaced(.hung, in: pool).isEmpty else {
            return .held("\(text([machine])), and another control plane machine was replaced within an hour")
        }
        guard watch.age(of: machine) >= (machine.condition == .gone ? Self.interval : gracePeriod) else {
            let due: String = time(in: gracePeriod - watch.age(of: machine))
            return .waiting("\(text([machine]))" + (machine.condition == .gone ? "" : "; it is replaced at \(due)"))
        }
        return afterBackOff(repair)
    }
}
