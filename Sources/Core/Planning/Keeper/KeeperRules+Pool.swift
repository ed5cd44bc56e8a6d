import ClusterModel
import Foundation

/// The rules for one pool of workers.
extension KeeperRules {
    private typealias Machine = KeeperObservation.Machine

    /// - Parameter outage: A failure beyond this pool. Like one of the pool itself, it holds only work on machines that may have pods.
    func assess(_ pool: String, during outage: KeeperVerdict?) -> (verdicts: [KeeperVerdict], obstacles: PoolObstacles) {
        if let verdict = unfinishedCommandVerdict(pool) {
            return ([verdict], PoolObstacles(growth: verdict.problem, removal: verdict.problem))
        }
        let hold: KeeperVerdict? = outage ?? poolFailureVerdict(pool)
        let outdated: KeeperVerdict? = observation.outdated[pool].map { difference in
            .needsPerson(
                "machines of pool \(pool) differ from the spec (\(difference)), so none is replaced, added or removed; "
                    + "see: \(slipway: "rolling-update cluster \(observation.cluster)")")
        }
        let replacements: [KeeperRepair] = history.unfinished.filter { $0.pool == pool && $0.kind.replaces }
        let busy = Set(replacements.flatMap(\.machines)).union(observation.leaving)
        let faulty: [Machine] = observation.members(of: pool).filter { $0.isFaulty && !busy.contains($0.name) }
        var obstacles = PoolObstacles(
            growth: outdated?.problem, removal: (outdated ?? hold)?.problem ?? replacements.first.map { "the keeper has to \($0.title)" })

        var verdicts: [KeeperVerdict] = faulty.filter { $0.needsAdmission && [.healthy, .notReady].contains($0.condition) }
            .map { limited(.unadmitted, $0, "admissions") }
        if observation.createsMachines {
            let lost: [Machine] = faulty.filter { $0.condition == .gone }
            let gone: [KeeperVerdict] = goneVerdicts(lost, in: pool)
            if !lost.isEmpty { obstacles.growth = obstacles.growth ?? gone.compactMap(\.problem).first }
            verdicts += gone
            if hold == nil {
                verdicts += replacements.filter { $0.kind == .hung }.map { resumed($0) }
                verdicts += faulty.filter { $0.condition == .stopped }.map { stoppedVerdict($0) }
                verdicts += faulty.filter { [.hung, .notReady].contains($0.condition) }.map {
                    downVerdict($0, waits: !replacements.isEmpty)
                }
            }
        } else if let verdict = hostsVerdict(pool) {
            verdicts.append(verdict)
        }
        for var change in observation.scaling(of: pool, besides: replacements.flatMap(\.made)) {
            if change.kind == .shrink, obstacles.removal != nil {
                // Nothing is lost with a machine that never served. A replacement doesn't hold up a removal that has begun.
                let unproven: [String] = observation.members(of: pool).filter(\.isNew).map(\.name)
                let begun: Set<String> = hold == nil ? history.leaving : []
                change.machines.removeAll { !unproven.contains($0) && !begun.contains($0) }
                if change.machines.isEmpty { continue }
            }
            let verdict = afterBackOff(change)
            verdicts.append(verdict)
            if change.kind == .grow {
                obstacles.growth = obstacles.growth ?? verdict.problem
            } else {
                obstacles.removal = obstacles.removal ?? verdict.problem
            }
        }
        // New machines would roll out a change that the operator has put off.
        if outdated != nil { verdicts.removeAll { $0.repair.map { $0.kind.replaces || $0.kind.scales } == true } }
        return ([hold, outdated].compactMap { $0 } + verdicts, obstacles)
    }

    /// Returns the verdict if a repair would take over or disturb an operator's work on the pool.
    private func unfinishedCommandVerdict(_ pool: String) -> KeeperVerdict? {
        let own = history.unfinished.filter { $0.pool == pool }
        let made: [String] = own.flatMap(\.made)
        let hasOthers = observation.members(of: pool).contains { $0.isNew && !made.contains($0.name) }
        let explained: Int = own.map { $0.machines.count + ($0.discarded?.count ?? 0) }.reduce(0, +)
        guard (hasOthers && !observation.scales(pool)) || abs(observation.surplus(of: pool)) > explained else { return nil }
        return .needsPerson("a command has not finished its work on pool \(pool); see: \(update)")
    }

    private func poolFailureVerdict(_ pool: String) -> KeeperVerdict? {
        // Nothing is lost with a machine that is gone.
        let down = failing.filter { $0.pool == pool && $0.condition != .gone }
        let percent = observation.policy.maxUnhealthyPercent
        guard down.count >= 2, down.count * 100 > observation.counts[pool, default: 0] * percent else { return nil }
        return .held("more than \(percent)% of pool \(pool) fails at once: \(text(down))\(seeValidate)")
    }

    /// Returns the verdict for failed hosts, which only their owner repairs.
    private func hostsVerdict(_ pool: String) -> KeeperVerdict? {
        let leaving = observation.leaving
        let failed = observation.members(of: pool).filter { host in
            leaving.contains(host.name) ? observation.isHungHost(host) : !host.isNew && host.condition != .healthy
        }
        return failed.isEmpty ? nil : .needsPerson("\(text(failed)), and the keeper does not repair hosts\(seeValidate)")
    }

    // MARK: Faults

    /// Returns the verdicts for lost machines. They join the pool's unfinished replacement of others, if there is one.
    private func goneVerdicts(_ machines: [Machine], in pool: String) -> [KeeperVerdict] {
        let unfinished: KeeperRepair? = history.unfinished.first { $0.pool == pool && $0.kind == .gone }
        let delay: KeeperVerdict? = machines.isEmpty ? nil : delayOfReplacing(machines, in: pool)
        var repair = unfinished ?? KeeperRepair(kind: .gone, pool: pool, machines: [])
        if delay == nil { repair.machines += machines.map(\.name) }
        return [delay, repair.machines.isEmpty ? nil : resumed(repair)].compactMap { $0 }
    }

    private func delayOfReplacing(_ machines: [Machine], in pool: String) -> KeeperVerdict? {
        // Either the machines are being deleted on purpose, or the cloud's list is wrong.
        if let hold = majorityVerdict(failing.filter { $0.condition == .gone }) { return hold }
        guard machines.allSatisfy({ watch.age(of: $0) >= Self.interval }) else { return .waiting("\(text(machines))") }
        let count = observation.maxima[pool] ?? observation.counts[pool, default: 0]
        guard replaced(.gone, in: pool).count + machines.count > count else { return nil }
        return .held("\(text(machines)), and pool \(pool) gets no more than \(count) new machines an hour")
    }

    func stoppedVerdict(_ machine: KeeperObservation.Machine) -> KeeperVerdict {
        watch.age(of: machine) >= Self.interval ? limited(.stopped, machine, "starts") : .waiting("\(text([machine]))")
    }

    /// Returns the verdict for a running machine whose node is down: a restart if logins work, and then a replacement.
    /// - Parameter waits: Whether another machine of the pool is being replaced.
    private func downVerdict(_ machine: Machine, waits: Bool) -> KeeperVerdict {
        if let exemption = exemption(of: machine) { return exemption }
        let age = watch.age(of: machine)
        let sinceRestart = watch.timeSinceRestart(of: machine)
        if machine.condition == .notReady, sinceRestart == nil, count(.unready, of: machine) < hourlyLimit {
            guard age >= restartDelay else {
                return .waiting("\(text([machine])); its kubelet is restarted at \(time(in: restartDelay - age))")
            }
            return afterBackOff(KeeperRepair(kind: .unready, pool: machine.pool, machines: [machine.name]))
        }
        let remaining: TimeInterval = max(gracePeriod - age, restartDelay - (sinceRestart ?? .infinity))
        guard remaining <= 0 else { return .waiting("\(text([machine])); it is replaced at \(time(in: remaining)) at the earliest") }
        guard !waits else { return .waiting("\(text([machine])); it is replaced after the pool's current replacement") }
        let begun: [String] = history.unfinished.filter { $0.kind == .hung }.flatMap(\.machines)
        guard replaced(.hung, in: nil).union(begun).count < hourlyLimit else {
            return .held("\(text([machine])), and \(hourlyLimit) running machines were replaced within an hour")
        }
        var repair = KeeperRepair(kind: .hung, pool: machine.pool, machines: [machine.name])
        if machine.condition == .notReady { repair.acceptsLogins = true }
        return afterBackOff(repair)
    }

    /// Returns the verdict for a repair that keeps the machine.
    /// - Parameter noun: The plural name of such repairs.
    private func limited(_ kind: KeeperRepair.Kind, _ machine: Machine, _ noun: String) -> KeeperVerdict {
        if let exemption = exemption(of: machine) { return exemption }
        let done = count(kind, of: machine)
        guard done < hourlyLimit else { return .held("\(text([machine])), after \(done) \(noun) within an hour") }
        return afterBackOff(KeeperRepair(kind: kind, pool: machine.pool, machines: [machine.name]))
    }

    func exemption(of machine: KeeperObservation.Machine) -> KeeperVerdict? {
        guard machine.condition != .gone else { return nil }
        if observation.exemptPools.contains(machine.pool) { return .waiting("\(text([machine])), and its pool has repair: false") }
        guard machine.isExempt else { return nil }
        return .waiting("\(text([machine])), and its node has the annotation \(KeeperObservation.exemptionAnnotation)")
    }

    // MARK: Retries and limits

    /// Returns the verdict for the next pass of a replacement. It discards new machines that have had their attempts.
    func resumed(_ unfinished: KeeperRepair) -> KeeperVerdict {
        var repair = unfinished
        let old: [Machine] = observation.machines.filter { repair.machines.contains($0.name) }
        if let exemption = old.compactMap({ self.exemption(of: $0) }).first { return exemption }
        if history.hasExhaustedNewMachines(of: repair) {
            for machine in observation.machines where machine.isNew && unfinished.made.contains(machine.name) {
                // Only an operator gives up on a machine that may have joined etcd.
                let mayBeMember: Bool = observation.etcdMembers?.contains { $0.isEmpty || $0 == machine.name } ?? true
                if machine.role == .controlPlane, mayBeMember { continue }
                var discarded: [String: String] = repair.discarded ?? [:]
                discarded[machine.name] = machine.zone
                repair.discarded = discarded
            }
        }
        return afterBackOff(repair)
    }

    /// Returns the zones in which a new machine is unlikely to come up: most machines there are failing, or two of the repair's own didn't.
    func failingZones(for repair: KeeperRepair) -> [String] {
        let zones: [String: [Machine]] = Dictionary(grouping: observation.machines.filter { !$0.isNew }, by: \.zone)
        let down = zones.filter { _, machines in
            let failed = machines.filter { $0.condition != .healthy }
            return failed.count >= 2 && failed.count * 2 > machines.count && failed.contains { $0.condition != .gone }
        }
        let tried: [String] = Array((repair.discarded ?? [:]).values)
        return Set(down.keys).union(tried.filter { zone in tried.count { $0 == zone } >= 2 }).sorted()
    }

    private func count(_ kind: KeeperRepair.Kind, of machine: Machine) -> Int {
        history.recent(kind, at: now).count { $0.machine == machine.name }
    }

    /// Returns the machines replaced in the last hour. A machine that still exists doesn't count, however many attempts were made.
    func replaced(_ kind: KeeperRepair.Kind, in pool: String?) -> Set<String> {
        let names = history.recent(kind, at: now).filter { pool == nil || $0.pool == pool }.map(\.machine)
        return Set(names).subtracting(observation.machines.map(\.name))
    }

    /// Applies a backoff of one minute after the first failure, doubling up to an hour.
    func afterBackOff(_ wanted: KeeperRepair) -> KeeperVerdict {
        var repair = wanted
        let avoidsZones: Bool = repair.kind.createsMachines && repair.pool != MachineRole.controlPlanePool
        let zones: [String] = avoidsZones ? failingZones(for: repair) : []
        repair.avoidedZones = zones.isEmpty ? nil : zones
        guard let index = history.index(of: repair) else { return .repair(repair) }
        let tries = history.tries[index]
        let pause = min(KeeperHistory.window, TimeInterval(60 << min(tries.count - 1, 6)))
        guard abs(now.timeIntervalSince(tries.time)) < pause else { return .repair(repair) }
        let text: Advice = "could not \(repair.title), will retry at \(time(in: pause - now.timeIntervalSince(tries.time))): \(tries.cause)"
        return history.needsPerson(for: repair) ? .needsPerson(text) : .waiting(text)
    }
}
