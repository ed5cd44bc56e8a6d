import ClusterModel

/// Plays a loss through several times, because chance and the rules that Slipway ignores can change its course. An outage that only some
/// courses have makes the result unknown.
extension LossAnalysis {
    private struct Course {
        var fates: [Fate]
        var findings: [Finding]
    }

    private static let chance = "the order in which the scheduler places pods"

    /// Returns the fates of the likeliest course, and the findings about applications, budgets and webhooks.
    mutating func forecastWorkload(in loss: Loss, hasAPI: Bool) -> (fates: [Fate], findings: [Finding]) {
        let evictions = evictions(in: loss, hasAPI: hasAPI)
        for (pod, rules) in evictions.doubts { for rule in rules { ignored[rule, default: []].insert(pod) } }
        let likeliest = schedule(evictions, in: loss, luck: nil)
        let main = course(of: fates(after: likeliest, evictions), in: loss, hasAPI: hasAPI)
        guard hasAPI, dependsOnScheduler(evictions, main) else { return (main.fates, main.findings) }
        // No course can avoid an outage that happens even if every replacement finds a node.
        let best = likeliest.obstacles.isEmpty && likeliest.preemptions.isEmpty ? main : course(of: evictions.fates, in: loss, hasAPI: true)
        if best.findings.contains(where: \.isOutage) { return (main.fates, main.findings) }

        var outcomes = [likeliest]
        for luck in Rescheduler.Luck.all { outcomes.append(schedule(evictions, in: loss, luck: luck)) }
        let others = outcomes.dropFirst().map { course(of: fates(after: $0, evictions), in: loss, hasAPI: true).findings }
        if ([main.findings] + others).allSatisfy({ $0.contains(where: \.isOutage) }) { return (main.fates, main.findings) }

        var possible = ([main.findings] + others).joined().filter(\.isOutage).map { $0.uncertain(dependingOn: [Self.chance]) }
        for outcome in outcomes {
            let (fates, rules) = worstFates(after: outcome, evictions)
            let findings = course(of: fates, in: loss, hasAPI: true, isWorst: true).findings.filter(\.isOutage)
            possible += findings.map { $0.uncertain(dependingOn: rules + (webhooks.hasConditions ? ["webhooks' match conditions"] : [])) }
        }
        possible = possible.uniqued(by: \.subject)
        let replaced = Set(possible.map { [$0.kind.rawValue, $0.subject] })
        return (main.fates, main.findings.filter { !replaced.contains([$0.kind.rawValue, $0.subject]) } + possible)
    }

    /// Most losses move a few ordinary pods, and it decides nothing whether those find a node.
    private func dependsOnScheduler(_ evictions: Evictions, _ main: Course) -> Bool {
        main.findings.contains { [.application, .webhook].contains($0.kind) && !$0.isOutage } || webhooks.hasConditions
            || mayBreakBudget(evictions) || evictions.requests.contains { rescheduler.mayPreempt($0.pod) }
    }

    /// Returns whether a budget would be broken if none of the lost pods were replaced.
    private func mayBreakBudget(_ evictions: Evictions) -> Bool {
        var lost: [Int: Int] = [:]
        for fate in evictions.fates { for budget in budgetsByPod[fate.pod] { lost[budget, default: 0] += 1 } }
        return lost.contains { $0.value > budgets[$0.key].disruptionsAllowed }
    }

    private mutating func schedule(_ evictions: Evictions, in loss: Loss, luck: Rescheduler.Luck?) -> Rescheduler.Outcome {
        rescheduler.replace(evictions.requests, evicted: evictions.pods, without: loss.nodes, luck: luck) { [pods, volumes] pod in
            pods[pod].isMovable ? Rescheduler.Request(pod: pod, volumes: volumes.groups.groups(of: pods[pod])) : nil
        }
    }

    private func course(of fates: [Fate], in loss: Loss, hasAPI: Bool, isWorst: Bool = false) -> Course {
        guard hasAPI else { return Course(fates: fates, findings: applicationFindings(loss, fates: fates)) }
        let (fates, blocking) = applyingWebhooks(to: fates, assumingConditionsMatch: isWorst)
        return Course(
            fates: fates, findings: applicationFindings(loss, fates: fates) + budgetFindings(fates, trustsOperators: !isWorst) + blocking)
    }

    private func fates(after outcome: Rescheduler.Outcome, _ evictions: Evictions) -> [Fate] {
        var fates = evictions.fates
        let seconds = outcome.preemptions.isEmpty ? [:] : Dictionary(fates.map { ($0.pod, $0.seconds) }) { $1 }
        var listed = Set(seconds.keys)
        for preemption in outcome.preemptions {
            for victim in preemption.victims where listed.insert(victim).inserted {
                var fate = Fate(pod: victim, outcome: .moves, seconds: seconds[preemption.pod] ?? 0, preemptor: preemption.pod)
                if !pods[victim].isMovable {
                    fate.outcome = pods[victim].controller == nil ? .lost : .pending
                    fate.cause = .displaced
                }
                fates.append(fate)
            }
        }
        for index in fates.indices {
            guard let obstacle = outcome.obstacles[fates[index].pod] else { continue }
            fates[index].outcome = .pending
            fates[index].cause = .unschedulable(obstacle)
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
            if !rivals.isEmpty { preemptions.append(Rescheduler.Preemption(pod: request.pod, victims: [], alternatives: rivals)) }
        }
        // A replacement may itself be displaced.
        let displaced = Set(preemptions.flatMap { $0.alternatives.joined() })
        for index in fates.indices where fates[index].outcome == .moves {
            if evictions.doubts[fates[index].pod] != nil || displaced.contains(fates[index].pod) { fates[index].outcome = .pending }
        }
        var taken = Set(fates.map(\.pod))
        for preemption in preemptions {
            var worst: [Application?: [Int]] = [:]
            for node in preemption.alternatives {
                worst.merge(Dictionary(grouping: node.filter { !taken.contains($0) }) { pods[$0].application }) {
                    $0.count < $1.count ? $1 : $0
                }
            }
            for victim in worst.values.joined().sorted() where taken.insert(victim).inserted {
                fates.append(Fate(pod: victim, outcome: .pending, cause: .displaced, preemptor: preemption.pod))
            }
        }
        return (fates, Set(evictions.doubts.values.joined()).sorted() + (preemptions.isEmpty ? [] : ["which pods the scheduler preempts"]))
    }

    /// Returns by node the pods that this one might displace for something other than processors and memory.
    private func rivals(of number: Int) -> [[Int]] {
        let pod = pods[number]
        let rules = pods[number].traits?.rules ?? SchedulingRules()
        let avoided = (rules.antiAffinity + rules.spread.map(\.term)).flatMap { index.matching($0.selector, in: $0.namespaces) }
        let competing = podsWithRules.filter { other in
            guard let own = pods[other].traits?.rules else { return false }
            return own.hostPorts.contains(where: rules.hostPorts.contains) || own.ignored.contains(where: rules.ignored.contains)
                || own.antiAffinity.contains { $0.selector.matches(pod.labels) }
        }
        let lower = Set(avoided + competing).filter { pods[$0].priority < pod.priority }.sorted()
        return Dictionary(grouping: lower) { pods[$0].node ?? "" }.sorted { $0.key < $1.key }.map(\.value)
    }
}

extension LossForecast.Finding {
    fileprivate func uncertain(dependingOn rules: [String]) -> Self {
        var finding = self
        finding.isOutage = false
        finding.dependsOn = rules
        return finding
    }
}
