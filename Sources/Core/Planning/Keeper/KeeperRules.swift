import ClusterModel
public import Foundation

/// A keeper's next action. The texts contain no countdowns, because every change is logged.
public enum KeeperVerdict: Sendable, Equatable {
    case calm
    /// The cluster was stopped on purpose.
    case stopped
    /// The keeper will act if the problem persists.
    case waiting(String)
    /// Acting could make things worse, so the keeper pauses until the cause is resolved.
    case held(String)
    case needsPerson(String)
    case repair(KeeperRepair)

    /// The priority among several verdicts. The highest wins.
    fileprivate var rank: Int {
        switch self {
        case .calm, .stopped: 0
        case .waiting: 1
        case .held: 2
        case .needsPerson: 3
        case .repair: 4
        }
    }
}

/// Derives a verdict from an observation, the history and the current time.
public struct KeeperRules: Sendable {
    /// The seconds between observations. A machine counts as gone or stopped after two consecutive observations agree.
    public static let interval: TimeInterval = 15
    /// The seconds that a running machine gets to recover on its own.
    static let gracePeriod: TimeInterval = 600
    /// The hourly limit for starts of one machine, and for replacements of hung machines across the cluster.
    static let hourlyLimit = 3
    /// The number of failed passes after which an operator is needed.
    static let maxAttempts = 3

    private let observation: KeeperObservation
    private let watch: FaultTracker
    private let history: KeeperHistory
    private let now: Date

    public static func verdict(on observation: KeeperObservation, watch: FaultTracker, history: KeeperHistory, now: Date) -> KeeperVerdict {
        let rules = KeeperRules(observation: observation, watch: watch, history: history.settled(by: observation), now: now)
        if let verdict = rules.clusterVerdict ?? rules.operatorVerdict { return verdict }
        return observation.createsMachines ? rules.massFailureVerdict ?? rules.workersVerdict : rules.hostsVerdict
    }

    private var update: String { "slipway update cluster \(observation.cluster)" }
    private var validate: String { "slipway validate cluster \(observation.cluster)" }

    /// The verdict for the cluster as a whole, or nil if its workers can and need to be evaluated.
    private var clusterVerdict: KeeperVerdict? {
        if let begun = observation.begun {
            return .needsPerson("\(begun) was started and has not finished; if it is no longer running, run it again")
        }
        if observation.machines.contains(where: { $0.condition == .stopped }) {
            if observation.wasStopped || observation.machines.allSatisfy({ $0.condition == .stopped || $0.condition == .gone }) {
                return .stopped
            }
        }
        let unknown = observation.machines.filter { $0.condition == .unknown }
        if !unknown.isEmpty { return .held(text(unknown)) }
        let others = observation.machines.filter { $0.role != .worker && $0.condition != .healthy }
        // Without the API, only the cloud's status is reliable.
        let known = others.filter { observation.observationProblem == nil || $0.condition == .gone || $0.condition == .stopped }
        if !known.isEmpty { return .needsPerson("\(text(known)), and the keeper repairs only workers; see: \(validate)") }
        if let observationProblem = observation.observationProblem { return .held(observationProblem) }
        return observation.isSettled ? .calm : nil
    }

    /// The verdict if a repair would take over or disturb an operator's work.
    private var operatorVerdict: KeeperVerdict? {
        guard observation.isSpecApplied else { return .needsPerson("the stored spec was not applied; see: \(update)") }
        for pool in observation.pools {
            let own = history.unfinished.filter { $0.pool == pool }
            let made: [String] = own.flatMap(\.made)
            let hasOthers = observation.members(of: pool).contains { $0.isNew && !made.contains($0.name) }
            if (hasOthers && !observation.scales(pool)) || abs(observation.surplus(of: pool)) > own.flatMap(\.machines).count {
                return .needsPerson("a command has not finished its work on pool \(pool); see: \(update)")
            }
        }
        return nil
    }

    /// The workers that were once in service and are now unhealthy.
    private var faulty: [KeeperObservation.Machine] {
        let leaving = observation.leaving
        return observation.machines.filter { $0.role == .worker && $0.condition != .healthy && !$0.isNew && !leaving.contains($0.name) }
    }

    /// The verdict for a mass failure, which has a common cause that would affect new machines too.
    private var massFailureVerdict: KeeperVerdict? {
        // Clouds reclaim spot machines in bulk, which doesn't mean that new ones would fail. Machines that the autoscaler wants removed
        // count until their removal starts, or it could hide a mass failure by deleting them.
        let begun = Set(history.unfinished.filter { $0.kind == .shrink }.flatMap(\.machines))
        let faulty = observation.machines.filter { machine in
            machine.role == .worker && machine.condition != .healthy && !machine.isNew && !begun.contains(machine.name)
                && (machine.condition != .gone || !(machine.isSpot || observation.leaving.contains(machine.name)))
        }
        if faulty.count >= 2, faulty.count * 2 > observation.counts.values.reduce(0, +) {
            return .held("more than half of the workers fail at once: \(text(faulty)); see: \(validate)")
        }
        for pool in observation.pools {
            // Nothing is lost with a machine that is gone.
            let down = faulty.filter { $0.pool == pool && $0.condition != .gone }
            if down.count >= 2, down.count * 5 > observation.counts[pool, default: 0] {
                return .held("more than a fifth of pool \(pool) fails at once: \(text(down)); see: \(validate)")
            }
        }
        return nil
    }

    /// The verdict for the workers. Unfinished replacements come first, then the cheapest repairs.
    private var workersVerdict: KeeperVerdict {
        // Unfinished removals are covered by the scale requests.
        let replacements = history.unfinished.filter { $0.kind != .shrink }
        let free = observation.pools.filter { pool in !replacements.contains { $0.pool == pool } }
        let faulty = self.faulty.filter { free.contains($0.pool) }
        var verdicts: [KeeperVerdict] = replacements.map { afterBackOff($0) }
        for pool in free {
            let gone = faulty.filter { $0.pool == pool && $0.condition == .gone }
            if !gone.isEmpty { verdicts.append(goneVerdict(gone, in: pool)) }
        }
        verdicts += free.flatMap { observation.scaling(of: $0) }.map { afterBackOff($0) }
        verdicts += faulty.filter { $0.condition == .stopped }.map { stoppedVerdict($0) }
        verdicts += faulty.filter { $0.condition == .hung }.map { hungVerdict($0) }
        verdicts += faulty.filter { $0.condition == .notReady }.map { notReadyVerdict($0) }
        return Self.highest(of: verdicts)
    }

    /// The verdict for existing hosts, which only their owner repairs. Pools still scale, because a failed host's pods may need a spare.
    private var hostsVerdict: KeeperVerdict {
        var verdicts: [KeeperVerdict] = []
        let leaving = observation.leaving
        let failing: [KeeperObservation.Machine] =
            faulty + observation.machines.filter { leaving.contains($0.name) && observation.isSilentHost($0) }
        if !failing.isEmpty { verdicts.append(.needsPerson("\(text(failing)), and the keeper does not repair hosts; see: \(validate)")) }
        if massFailureVerdict == nil { verdicts += observation.pools.flatMap { observation.scaling(of: $0) }.map { afterBackOff($0) } }
        return Self.highest(of: verdicts)
    }

    private static func highest(of verdicts: [KeeperVerdict]) -> KeeperVerdict {
        verdicts.reduce(KeeperVerdict.calm) { $1.rank > $0.rank ? $1 : $0 }
    }

    private func goneVerdict(_ machines: [KeeperObservation.Machine], in pool: String) -> KeeperVerdict {
        guard machines.allSatisfy({ watch.age(of: $0, at: now) >= Self.interval }) else { return .waiting(text(machines)) }
        let count = observation.maxima[pool] ?? observation.counts[pool, default: 0]
        guard replaced(.gone, in: pool) + machines.count <= count else {
            return .held("\(text(machines)), and pool \(pool) gets no more than \(count) new machines an hour")
        }
        return afterBackOff(KeeperRepair(kind: .gone, pool: pool, machines: machines.map(\.name)))
    }

    private func stoppedVerdict(_ machine: KeeperObservation.Machine) -> KeeperVerdict {
        guard watch.age(of: machine, at: now) >= Self.interval else { return .waiting(text([machine])) }
        let starts = history.recent(.stopped, at: now).filter { $0.machine == machine.name }
        guard starts.count < Self.hourlyLimit else { return .held("\(text([machine])), after \(starts.count) starts within an hour") }
        return afterBackOff(KeeperRepair(kind: .stopped, pool: machine.pool, machines: [machine.name]))
    }

    private func hungVerdict(_ machine: KeeperObservation.Machine) -> KeeperVerdict {
        guard watch.age(of: machine, at: now) >= Self.gracePeriod, !history.unfinished.contains(where: { $0.kind == .hung }) else {
            return .waiting("\(text([machine])); it is replaced after ten minutes, one at a time")
        }
        guard replaced(.hung, in: nil) < Self.hourlyLimit else {
            return .held("\(text([machine])), and \(Self.hourlyLimit) hung machines were replaced within an hour")
        }
        return afterBackOff(KeeperRepair(kind: .hung, pool: machine.pool, machines: [machine.name]))
    }

    /// Leaves a machine that accepts logins to an operator, who can diagnose it and may already be working on it.
    private func notReadyVerdict(_ machine: KeeperObservation.Machine) -> KeeperVerdict {
        guard watch.age(of: machine, at: now) >= Self.gracePeriod else { return .waiting(text([machine])) }
        return .needsPerson("\(text([machine])), but answers logins; see: \(validate)")
    }

    /// Counts the machines replaced in the last hour. A machine that still exists doesn't count, however many attempts were made.
    private func replaced(_ kind: KeeperRepair.Kind, in pool: String?) -> Int {
        let names = history.recent(kind, at: now).filter { pool == nil || $0.pool == pool }.map(\.machine)
        return Set(names).subtracting(observation.machines.map(\.name)).count
    }

    /// Applies a backoff of one minute after the first failure, doubling up to an hour.
    private func afterBackOff(_ repair: KeeperRepair) -> KeeperVerdict {
        guard let index = history.index(of: repair) else { return .repair(repair) }
        let tries = history.tries[index]
        let pause = min(KeeperHistory.window, TimeInterval(60 << min(tries.count - 1, 6)))
        guard abs(now.timeIntervalSince(tries.time)) < pause else { return .repair(repair) }
        let text = "could not \(repair.title), will retry later: \(tries.cause)"
        return tries.wasRefused || tries.count >= Self.maxAttempts ? .needsPerson(text) : .waiting(text)
    }

    private func text(_ machines: [KeeperObservation.Machine]) -> String {
        let named = machines.prefix(5).map { "\($0.name) is \($0.condition.rawValue)" }.joined(separator: ", ")
        return machines.count > 5 ? "\(named), and \(machines.count - 5) more" : named
    }
}
