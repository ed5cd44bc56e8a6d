import ClusterModel

/// Plays a loss through several times, because chance and the rules that Slipway ignores can change its course. An outage that only some
/// courses have makes the result unknown.
extension LossAnalysis {
    private struct Course {
        var fates: [Fate]
        var findings: [Finding]

        var hasOutage: Bool { findings.contains(where: \.isOutage) }
    }

    private static let chance = "the order in which the scheduler places pods"

    /// Returns the fates of the likeliest course, and the findings about applications, budgets and webhooks.
    mutating func forecastWorkload(in loss: Loss, hasAPI: Bool) -> (fates: [Fate], findings: [Finding]) {
        let evictions = evictions(in: loss, hasAPI: hasAPI)
        for (pod, rules) in evictions.doubts {
            for rule in rules {
                ignored[rule, default: []].insert(pod)
            }
        }

        let likeliest = schedule(evictions, in: loss, luck: nil)
        let main = course(of: fates(after: likeliest, evictions), in: loss, hasAPI: hasAPI)
        guard hasAPI, dependsOnScheduler(evictions, main) else { return (main.fates, main.findings) }

        let possible = possibleOutages(evictions, in: loss, likeliest: likeliest, main: main)
        guard !possible.isEmpty else { return (main.fates, main.findings) }

        let replaced = Set(possible.map(\.identity))
        let certain = main.findings.filter { !replaced.contains($0.identity) }
        return (main.fates, certain + possible)
    }

    /// Returns the outages that only some courses have. There are none if an outage is certain.
    private mutating func possibleOutages(
        _ evictions: Evictions, in loss: Loss, likeliest: Rescheduler.Outcome, main: Course
    ) -> [Finding] {
        // No course can avoid an outage that happens even if every replacement finds a node.
        let isMainBest = likeliest.obstacles.isEmpty && likeliest.preemptions.isEmpty
        let best = isMainBest ? main : course(of: evictions.fates, in: loss, hasAPI: true)
        if best.hasOutage {
            return []
        }

        var outcomes = [likeliest]
        for luck in Rescheduler.Luck.all {
            outcomes.append(schedule(evictions, in: loss, luck: luck))
        }
        let others = outcomes.dropFirst().map { course(of: fates(after: $0, evictions), in: loss, hasAPI: true) }
        let courses = [main] + others
        if courses.allSatisfy(\.hasOutage) {
            return []
        }

        let byChance = courses.flatMap(\.findings).filter(\.isOutage)
        var possible = byChance.map { $0.uncertain(dependingOn: [Self.chance]) }
        for outcome in outcomes {
            possible += worstOutages(after: outcome, evictions, in: loss)
        }
        return possible.uniqued(by: \.subject)
    }

    private func worstOutages(after outcome: Rescheduler.Outcome, _ evictions: Evictions, in loss: Loss) -> [Finding] {
        let (fates, podRules) = worstFates(after: outcome, evictions)
        let rules = webhooks.hasConditions ? podRules + ["webhooks' match conditions"] : podRules
        let worst = course(of: fates, in: loss, hasAPI: true, isWorst: true)
        return worst.findings.filter(\.isOutage).map { $0.uncertain(dependingOn: rules) }
    }

    /// Most losses move a few ordinary pods, and it decides nothing whether those find a node.
    private func dependsOnScheduler(_ evictions: Evictions, _ main: Course) -> Bool {
        let hasAcceptedDowntime = main.findings.contains { [.application, .webhook].contains($0.kind) && !$0.isOutage }
        if hasAcceptedDowntime || webhooks.hasConditions {
            return true
        }
        return mayBreakBudget(evictions) || evictions.requests.contains { rescheduler.mayPreempt($0.pod) }
    }

    /// Returns whether a budget would be broken if none of the lost pods were replaced.
    private func mayBreakBudget(_ evictions: Evictions) -> Bool {
        var lost: [Int: Int] = [:]
        for fate in evictions.fates {
            for budget in budgetsByPod[fate.pod] {
                lost[budget, default: 0] += 1
            }
        }
        return lost.contains { budget, count in count > budgets[budget].disruptionsAllowed }
    }

    private mutating func schedule(_ evictions: Evictions, in loss: Loss, luck: Rescheduler.Luck?) -> Rescheduler.Outcome {
        rescheduler.replace(evictions.requests, evicted: evictions.pods, without: loss.nodes, luck: luck) { [pods, volumes] pod in
            guard pods[pod].isMovable else { return nil }
            return Rescheduler.Request(pod: pod, volumes: volumes.groups.groups(of: pods[pod]))
        }
    }

    private func course(of fates: [Fate], in loss: Loss, hasAPI: Bool, isWorst: Bool = false) -> Course {
        guard hasAPI else { return Course(fates: fates, findings: applicationFindings(loss, fates: fates)) }

        let (fates, webhookFindings) = applyingWebhooks(to: fates, assumingConditionsMatch: isWorst)
        var findings = applicationFindings(loss, fates: fates)
        findings += budgetFindings(fates, trustsOperators: !isWorst)
        findings += webhookFindings
        return Course(fates: fates, findings: findings)
    }

    private func fates(after outcome: Rescheduler.Outcome, _ evictions: Evictions) -> [Fate] {
        var fates = evictions.fates
        if !outcome.preemptions.isEmpty {
            fates += fatesOfVictims(of: outcome.preemptions, besides: evictions.fates)
        }
        for index in fates.indices {
            guard let obstacle = outcome.obstacles[fates[index].pod] else { continue }
            fates[index].outcome = .pending
            fates[index].cause = .unschedulable(obstacle)
        }
        return fates
    }

    private func fatesOfVictims(of preemptions: [Rescheduler.Preemption], besides known: [Fate]) -> [Fate] {
        let seconds = Dictionary(known.map { ($0.pod, $0.seconds) }, uniquingKeysWith: { _, last in last })
        var listed = Set(seconds.keys)
        var fates: [Fate] = []
        for preemption in preemptions {
            for victim in preemption.victims where listed.insert(victim).inserted {
                var fate = Fate(pod: victim, outcome: .moves, seconds: seconds[preemption.pod] ?? 0, preemptor: preemption.pod)
                if !pods[victim].isMovable {
                    fate.outcome = pods[victim].controller == nil ? .lost : .pending
                    fate.cause = .displaced
                }
                fates.append(fate)
            }
        }
        return fates
    }

    /// Returns the fates if every ignored rule turns out badly, and the scheduler chooses the worst victims for each application.
    private func worstFates(after outcome: Rescheduler.Outcome, _ evictions: Evictions) -> (fates: [Fate], rules: [String]) {
        var fates = fates(after: Rescheduler.Outcome(obstacles: outcome.obstacles), evictions)
        var preemptions = outcome.preemptions
        for request in evictions.requests where rescheduler.mayPreempt(request.pod) {
            guard outcome.obstacles[request.pod] != nil || evictions.doubts[request.pod] != nil else { continue }
            let rivals = rivals(of: request.pod)
            if !rivals.isEmpty {
                preemptions.append(Rescheduler.Preemption(pod: request.pod, victims: [], alternatives: rivals))
            }
        }

        // A replacement may itself be displaced.
        let displaced = Set(preemptions.flatMap { $0.alternatives.joined() })
        for index in fates.indices where fates[index].outcome == .moves {
            let pod = fates[index].pod
            if evictions.doubts[pod] != nil || displaced.contains(pod) {
                fates[index].outcome = .pending
            }
        }

        var taken = Set(fates.map(\.pod))
        for preemption in preemptions {
            for victim in worstVictims(of: preemption, besides: taken) where taken.insert(victim).inserted {
                fates.append(Fate(pod: victim, outcome: .pending, cause: .displaced, preemptor: preemption.pod))
            }
        }

        var rules = Set(evictions.doubts.values.joined()).sorted()
        if !preemptions.isEmpty {
            rules.append("which pods the scheduler preempts")
        }
        return (fates, rules)
    }

    /// Returns each application's pods on the node where the preemption would cost it the most.
    private func worstVictims(of preemption: Rescheduler.Preemption, besides taken: Set<Int>) -> [Int] {
        var worst: [Application?: [Int]] = [:]
        for residents in preemption.alternatives {
            let victims = residents.filter { !taken.contains($0) }
            let byApplication = Dictionary(grouping: victims) { pods[$0].application }
            worst.merge(byApplication) { known, new in known.count < new.count ? new : known }
        }
        return worst.values.joined().sorted()
    }

    /// Returns by node the pods that this one might displace for something other than processors and memory.
    private func rivals(of number: Int) -> [[Int]] {
        let pod = pods[number]
        let rules = pods[number].traits?.rules ?? SchedulingRules()
        let avoidedTerms = rules.antiAffinity + rules.spread.map(\.term)
        let avoided = avoidedTerms.flatMap { index.matching($0.selector, in: $0.namespaces) }
        let competing = podsWithRules.filter { other in
            guard let theirs = pods[other].traits?.rules else { return false }
            if theirs.hostPorts.contains(where: rules.hostPorts.contains) {
                return true
            }
            if theirs.ignored.contains(where: rules.ignored.contains) {
                return true
            }
            return theirs.antiAffinity.contains { $0.selector.matches(pod.labels) }
        }

        let lower = Set(avoided + competing).filter { pods[$0].priority < pod.priority }
        let byNode = Dictionary(grouping: lower.sorted()) { pods[$0].node ?? "" }
        return byNode.sorted { $0.key < $1.key }.map(\.value)
    }
}

extension LossForecast.Finding {
    /// Equal for the findings that different courses have about the same thing.
    fileprivate var identity: [String] { [kind.rawValue, subject] }

    fileprivate func uncertain(dependingOn rules: [String]) -> Self {
        var finding = self
        finding.isOutage = false
        finding.dependsOn = rules
        return finding
    }
}
