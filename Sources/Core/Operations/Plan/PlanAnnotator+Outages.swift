import ClusterModel
import Drivers
import Planning

/// Adds the expected outages to a plan.
extension PlanAnnotator {
    /// Adds the applications that the plan takes down, and the consents that it carries.
    /// - Parameter stages: the plans that `plan` combines.
    func addingOutages(to plan: Plan, combining stages: [Plan]) async throws -> Plan {
        var plan = plan
        var input = forecastInput(for: plan, combining: stages)
        plan.warnings += try await addTemplates(to: &input, for: plan)
        let forecast = try await forecast(completing: &input)
        // An outage of the first stage happens even if a later one ends it.
        let earlier = stages.count > 1 ? stages[0].outages ?? [] : []
        let outages = (earlier + forecast.outages).uniqued { "\($0.application) \($0.cause)" }
        plan.startsFirst = forecast.startsFirst.isEmpty ? nil : forecast.startsFirst
        plan.warnings += Planner.warnings(onBudgetsBlocking: plan, seen: seen)
        plan.warnings += plan.warnings(onOverduePodsIn: seen, now: open.context.run.now())
        let soaks = SoakTimes(of: plan, state: state, spec: desired.spec, seen: seen, consents: consents).notes
        if !soaks.isEmpty { plan.notes = (plan.notes ?? []) + soaks }
        let stranded = Set(outages.filter { $0.cause == .nowhereToGo }.map { "\($0.application.namespace)/\($0.application.name)" })
        let disrupted = plan.targets(of: .drainNode).union(plan.disruptions.map(\.machine))
        // A narrow command keeps only some of its planner's steps.
        var turns = (plan.turns ?? []).filter { disrupted.contains($0.machine) }
        for index in turns.indices { turns[index].applications.removeAll(where: stranded.contains) }
        plan.turns = turns.isEmpty ? nil : turns
        for var pool in ResizedPool.all(input) {
            // No decision depends on the price.
            pool.usage.before.price = try? await open.cloud.price(of: pool.before)
            pool.usage.after.price = try? await open.cloud.price(of: pool.after)
            plan.pools = (plan.pools ?? []) + [pool.usage]
            plan.warnings += pool.warnings
        }
        plan.warnings += Planner.refusedPods(taintedBy: plan, seen: seen, consents: consents).map {
            "pod \($0.pod.title) doesn't tolerate its node's new taint: \($0.why); its eviction needs \($0.flag)"
        }
        plan.warnings += try await warnings(onHarmBefore: plan)
        plan.outages = outages.isEmpty ? nil : outages
        plan.consents = plan.isEmpty || consents.granted.isEmpty ? nil : consents.granted
        return plan
    }

    private func forecastInput(for plan: Plan, combining stages: [Plan]) -> ForecastInput {
        let single = ForecastInput(plan, seen: seen, state: state, spec: desired.spec, consents: consents)
        guard stages.count > 1 else { return single }
        let down = seen.machines(of: state) { !$0.isInService }
        let returning = down.intersection(stages.dropLast().flatMap(\.steps).map(\.machineName))
        var stages = stages
        stages[stages.count - 1].volumeMoves = plan.volumeMoves
        return ForecastInput(stages: stages, returning: returning, seen: seen, state: state, spec: desired.spec, consents: consents)
            ?? single
    }

    /// Names the applications that an earlier run has harmed, and that the plan would wait for.
    private func warnings(onHarmBefore plan: Plan) async throws -> [Advice] {
        guard plan.mayEndPods, !plan.takesClusterDown, consents.skipsPodWait != true, let pods = seen.cluster.workload?.pods,
            let baseline = try await open.notes().baseline, !baseline.isTakenBack(by: desired.spec)
        else { return [] }
        let cluster = try await open.clusterAccess(state.refreshed(by: seen.cloud))
        return try await baseline.harms(among: pods, in: cluster, now: open.context.run.now())
            .map { "\($0.problem); no further node is drained, and no machine deleted, until that is fixed" }
    }

    /// Adds the instance types and the pod templates, and returns the warnings about the latter.
    private func addTemplates(to input: inout ForecastInput, for plan: Plan) async throws -> [Advice] {
        // A repair mustn't depend on the cloud's catalog. The plan of a resize warns if a size is unknown.
        input.hardware = (try? await open.cloud.hardware(of: input.unknownTypes)) ?? [:]
        let drainsWorkingNode = !plan.targets(of: .drainNode).isDisjoint(with: seen.machines(where: \.isWorking))
        guard drainsWorkingNode, seen.cluster.workload != nil else { return [] }
        return input.add(try await open.clusterAccess(state.refreshed(by: seen.cloud)).podTemplates())
    }

    /// Reads the quotas and the controllers that the forecast depends on, and returns its result.
    private func forecast(completing input: inout ForecastInput) async throws -> OutageForecast.Result {
        let state = state.refreshed(by: seen.cloud)
        let evicted = input.evictedPods
        if !evicted.isEmpty {
            let pods = seen.cluster.workload?.pods ?? []
            input.quotaLimits = try await QuotaCheck(open.clusterAccess(state)).limits(of: evicted, among: pods)
        }
        var unread = input.applicationsToRead
        while true {
            let statuses = try await unread.concurrentMap(atOnce: 8) {
                try await ApplicationStatus.read($0, from: open.clusterAccess(state))
            }
            for (application, status) in zip(unread, statuses) {
                if let status { input.needs[application] = status.needs } else { input.exempt.insert(application) }
                if let status { input.add(status.policy, of: application, pods: status.pods ?? []) }
                if let node = status?.templateNode { input.pin(application, to: node) }
            }
            let result = OutageForecast.result(for: input)
            // Only the controller shows whether the user has exempted an application.
            let doubtful = result.outages.filter { $0.needsConsent && $0.cause != .limit || [.noRoom, .blocked].contains($0.cause) }
            unread = Set(doubtful.map(\.application)).subtracting(input.needs.keys).subtracting(input.exempt).sorted()
            if unread.isEmpty { return result }
        }
    }
}
