import ClusterModel
public import Foundation

/// Derives a verdict from an observation, the history and the current time. Its extensions have the rules for each kind of machine.
public struct KeeperRules: Sendable {
    /// The seconds between observations. A machine counts as gone or stopped after two consecutive observations agree.
    public static let interval: TimeInterval = 15
    /// The number of failed passes after which an operator is needed.
    static let maxAttempts = 3
    /// The number of failed passes after which a replacement that never came up is discarded.
    static let attemptsPerMachine = 2

    let observation: KeeperObservation
    let watch: FaultTracker
    let history: KeeperHistory
    let now: Date

    /// The seconds that a running machine gets to recover.
    var gracePeriod: TimeInterval { TimeInterval(observation.policy.wait.value) }
    /// The seconds that a node may be down before its kubelet is restarted, and again after that before its machine is replaced.
    var restartDelay: TimeInterval { gracePeriod / 2 }
    var hourlyLimit: Int { observation.policy.maxPerHour }

    public static func assess(_ observation: KeeperObservation, watch: FaultTracker, history: KeeperHistory, now: Date) -> KeeperAssessment
    {
        let rules = KeeperRules(observation: observation, watch: watch, history: history.settled(by: observation), now: now)
        var verdicts: [KeeperVerdict] = []
        var obstacles: [String: PoolObstacles] = [:]
        var isDegraded = false
        if let verdict = rules.clusterVerdict {
            verdicts = [verdict]
            for pool in observation.pools { obstacles[pool] = PoolObstacles(growth: verdict.problem, removal: verdict.problem) }
        } else {
            // One more failure may cost the quorum, so this needs attention even while a repair is pending.
            isDegraded = rules.controlPlaneVerdict != nil
            let outage: KeeperVerdict? = rules.controlPlaneVerdict ?? rules.massFailureVerdict
            if let verdict = rules.controlPlaneRepairVerdict ?? outage { verdicts.append(verdict) }
            if let verdict = rules.outdatedControlPlaneVerdict { verdicts.append(verdict) }
            for pool in observation.pools {
                let own = rules.assess(pool, during: outage)
                verdicts += own.verdicts.filter { $0 != outage }
                obstacles[pool] = own.obstacles
            }
        }
        let needsAttention: Bool = verdicts.contains { verdict in
            verdict.problem != nil || verdict.repair.map { history.needsPerson(for: $0) } == true
        }
        var assessment = KeeperAssessment(
            verdict: rules.first(of: verdicts), needsAttention: needsAttention || isDegraded, obstacles: obstacles)
        if observation.observationProblem == nil {
            assessment.released = rules.abandonedRemovals(obstacles)
            assessment.unprotected = observation.machines.filter { $0.protectionEnd.map { $0 <= now } == true }.map(\.name)
        }
        return assessment
    }

    /// Returns a time for a verdict. Unlike a countdown, it stays the same from one round to the next.
    func time(in seconds: TimeInterval) -> String {
        Date(timeIntervalSince1970: (now.timeIntervalSince1970 + seconds).rounded()).formatted(.iso8601)
    }

    var update: Advice { "\(slipway: "update cluster \(observation.cluster)")" }
    var seeValidate: Advice { "\(slipway: "validate cluster \(observation.cluster)", after: "; see: ")" }

    /// The verdict if the keeper can't work on any pool.
    private var clusterVerdict: KeeperVerdict? {
        if observation.isOnlyPlanned {
            return .needsPerson(
                "the cluster has only been planned; to create it: \(slipway: "update cluster \(observation.cluster) --yes")")
        }
        if let begun = observation.begun {
            return .needsPerson("\(begun) was started and has not finished; if it is no longer running, run it again")
        }
        if observation.machines.contains(where: { $0.condition == .stopped }) {
            let wasStopped: Bool = observation.lastStop != nil && observation.lastStop != history.endedStop
            if wasStopped || observation.machines.allSatisfy({ $0.condition == .stopped || $0.condition == .gone }) { return .stopped }
        }
        if let refusal = observation.refusal { return .needsPerson(refusal) }
        let unknown = observation.machines.filter { $0.condition == .unknown }
        if !unknown.isEmpty { return .held("\(text(unknown))") }
        if let problem = observation.observationProblem {
            // Without the API, only the cloud's status is reliable.
            let known = observation.machines.filter { $0.role != .worker && ($0.condition == .gone || $0.condition == .stopped) }
            // The API is briefly away when a control plane machine fails, which may yet be repaired.
            let isRepairable: Bool = observation.policy.controlPlane && known.map(\.role) == [.controlPlane]
            return known.isEmpty || isRepairable ? .held("\(problem)") : notRepaired(known)
        }
        return observation.isSpecApplied ? nil : .needsPerson("the stored spec was not applied; see: \(update)")
    }

    /// The verdict while a part of the control plane is down or out of reach. Workers may then look worse than they are.
    private var controlPlaneVerdict: KeeperVerdict? {
        let failed = observation.machines.filter { $0.role != .worker && ($0.condition != .healthy || $0.isOutOfQuorum || $0.lacksAPI) }
        if !failed.isEmpty { return notRepaired(failed) }
        return observation.unreachableControlPlane.first.map { .held("\(KeeperObservation.cutOff(from: $0))") }
    }

    /// Returns the verdict for failed machines other than workers, with the reason that the keeper leaves them alone.
    private func notRepaired(_ machines: [KeeperObservation.Machine]) -> KeeperVerdict {
        let obstacle: String =
            if !observation.createsMachines {
                "does not repair hosts"
            } else if !observation.policy.controlPlane {
                "repairs only workers"
            } else if machines.allSatisfy({ $0.role != .controlPlane }) {
                "does not repair bastions"
            } else if machines.allSatisfy(\.isNew) {
                "does not finish the work of a command"
            } else if machines.count == 1, machines.contains(where: { [.healthy, .notReady].contains($0.condition) }) {
                "does not replace a control plane machine that accepts logins"
            } else {
                "repairs a control plane machine only while all the others are in service"
            }
        return .needsPerson("\(text(machines)), and the keeper \(obstacle)\(seeValidate)")
    }

    /// The workers that count toward a mass failure.
    var failing: [KeeperObservation.Machine] {
        // Clouds reclaim spot machines in bulk, which doesn't mean that new ones would fail. Machines that the autoscaler wants removed
        // count until their removal starts, or it could hide a mass failure by deleting them.
        let begun = history.leaving
        let leaving = observation.leaving
        return observation.machines.filter { machine in
            machine.role == .worker && machine.condition != .healthy && !machine.isNew && !begun.contains(machine.name)
                && (machine.condition != .gone || !(machine.isSpot || leaving.contains(machine.name)))
        }
    }

    /// The verdict for a mass failure, which has a common cause that no repair would remove.
    var massFailureVerdict: KeeperVerdict? { majorityVerdict(failing) }

    /// Returns a hold if the machines are more than half of all workers.
    func majorityVerdict(_ machines: [KeeperObservation.Machine]) -> KeeperVerdict? {
        guard machines.count >= 2, machines.count * 2 > observation.counts.values.reduce(0, +) else { return nil }
        return .held("more than half of the workers fail at once: \(text(machines))\(seeValidate)")
    }

    /// Returns the nodes that wait for a removal that the keeper can't start, or whose request was lost.
    private func abandonedRemovals(_ obstacles: [String: PoolObstacles]) -> [String] {
        let begun = history.leaving
        let requested = observation.leaving
        let abandoned = observation.machines.filter { machine in
            guard observation.scales(machine.pool), !machine.isNew, !begun.contains(machine.name) else { return false }
            if requested.contains(machine.name) { return obstacles[machine.pool]?.removal != nil }
            return machine.removalTaintTime.map { now.timeIntervalSince($0) >= AutoscalerMarks.longestDrain } == true
        }
        return abandoned.map(\.name)
    }

    /// Returns the most pressing verdict. Retries come after first attempts, because a pass that fails again takes minutes.
    private func first(of verdicts: [KeeperVerdict]) -> KeeperVerdict {
        func urgency(_ verdict: KeeperVerdict) -> (Int, Int, Int) {
            guard let repair = verdict.repair else { return (verdict.rank, 0, 0) }
            return (verdict.rank, history.index(of: repair) == nil ? 1 : 0, -(KeeperRepair.Kind.allCases.firstIndex(of: repair.kind) ?? 0))
        }
        return verdicts.max { urgency($0) < urgency($1) } ?? .calm
    }

    func text(_ machines: [KeeperObservation.Machine]) -> String {
        let named = machines.prefix(5).map(\.fault).joined(separator: ", ")
        return machines.count > 5 ? "\(named), and \(machines.count - 5) more" : named
    }
}
