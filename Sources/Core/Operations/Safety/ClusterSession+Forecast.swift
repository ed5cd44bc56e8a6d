import ClusterModel
import Drivers
import Planning
import StateStore

/// Adds the expected outages to a plan, and refuses those that the user hasn't allowed.
extension ClusterSession {
    /// Adds the applications that the plan takes down, and the consents that it carries.
    func addingOutages(to plan: Plan, towards desired: Cluster, seen: Observation, drain: DrainOverrides) async throws -> Plan {
        var plan = plan
        let state = try await session.known()
        var input = ForecastInput(plan, seen: seen, state: state, spec: desired.spec, drain: drain)
        let outages = try await outages(completing: &input, state: state.refreshed(by: seen.cloud))
        let stranded = Set(outages.filter { $0.cause == .nowhereToGo }.map { "\($0.application.namespace)/\($0.application.name)" })
        let disrupted = plan.targets(of: .drainNode).union(plan.disruptions.map(\.machine))
        // A narrow command keeps only some of its planner's steps.
        var turns = (plan.turns ?? []).filter { disrupted.contains($0.machine) }
        for index in turns.indices { turns[index].applications.removeAll(where: stranded.contains) }
        plan.turns = turns.isEmpty ? nil : turns
        for var pool in ResizedPool.all(input) {
            // No decision depends on the price.
            pool.usage.before.price = try? await cloud.price(of: pool.before)
            pool.usage.after.price = try? await cloud.price(of: pool.after)
            plan.pools = (plan.pools ?? []) + [pool.usage]
            plan.warnings += pool.warnings
        }
        plan.warnings += Planner.refusedPods(taintedBy: plan, seen: seen, drain: drain).map {
            "pod \($0.pod.title) doesn't tolerate its node's new taint: \($0.why); its eviction needs \($0.flag)"
        }
        plan.warnings += try await warnings(onHarmBefore: plan, towards: desired, seen: seen, drain: drain)
        plan.outages = outages.isEmpty ? nil : outages
        plan.consents = plan.isEmpty || drain.consents.isEmpty ? nil : drain.consents
        return plan
    }

    /// Names the applications that an earlier run has harmed, and that the plan would wait for.
    private func warnings(onHarmBefore plan: Plan, towards desired: Cluster, seen: Observation, drain: DrainOverrides) async throws
        -> [String]
    {
        guard plan.mayEndPods, !plan.takesClusterDown, drain.skipsPodWait != true, let pods = seen.cluster.workload?.pods,
            let baseline = try await notes().baseline, !baseline.isTakenBack(by: desired.spec)
        else { return [] }
        let cluster = try await clusterAccess(try await session.known().refreshed(by: seen.cloud))
        return try await baseline.harms(among: pods, in: cluster, now: context.run.now())
            .map { "\($0.problem); no further node is drained, and no machine deleted, until that is fixed" }
    }

    /// Reads the instance types and the controllers that the forecast depends on, and returns its outages.
    func outages(completing input: inout ForecastInput, state: ClusterState) async throws -> [Outage] {
        // A repair mustn't depend on the cloud's catalog. The plan of a resize warns if a size is unknown.
        input.hardware = (try? await cloud.hardware(of: input.unknownTypes)) ?? [:]
        var unread = input.applicationsToRead
        while true {
            let statuses = try await unread.concurrentMap(atOnce: 8) { try await ApplicationStatus.read($0, from: clusterAccess(state)) }
            for (application, status) in zip(unread, statuses) {
                if let status { input.needs[application] = status.needs } else { input.exempt.insert(application) }
                if let node = status?.templateNode { input.pin(application, to: node) }
            }
            let outages = OutageForecast.outages(input)
            // Only the controller shows whether the user has exempted an application.
            let doubtful = outages.filter { $0.needsConsent && $0.cause != .limit || [.noRoom, .blocked].contains($0.cause) }
            unread = Set(doubtful.map(\.application)).subtracting(input.needs.keys).subtracting(input.exempt).sorted()
            if unread.isEmpty { return outages }
        }
    }

    /// - Parameter accepting: the command that takes the flag, or nil for the running command.
    /// - Throws: `.refused` if the plan takes an application down without the user's consent.
    func refuseOutages(_ plan: Plan, accepting: String?) async throws {
        let refused = (plan.outages ?? []).filter(\.needsConsent)
        guard let first = refused.first(where: { $0.remedy != nil }) ?? refused.first else { return }
        let state = try await session.known()
        let named = refused.prefix(5).map { "\($0.application): \($0.explanation)" }
        let remedy =
            switch first.cause {
            case .taint: "give the pods a toleration without tolerationSeconds, or add a pool that can take them"
            case .label: "keep the label, or change the pods' node selector first"
            case .limit: "move the pods, or correct the spec with slipway edit cluster \(state.name)"
            case .noOtherNode: "uncordon or repair another node"
            case .nowhereToGo, .singleReplica, .noRoom, .preempted, .blocked:
                "add a node that can take the pods, or scale the application to zero"
            }
        let flag = ([accepting].compactMap(\.self) + [Plan.Consent.skipPodWait.rawValue]).joined(separator: " ")
        throw SlipwayError(
            .refused, at: first.cause == .noRoom ? nil : first.nodes.first.map { Address(.node, $0) },
            doing: "checking that applications stay up",
            cause: named.joined(separator: "; ") + (refused.count > named.count ? "; and \(refused.count - named.count) more" : ""),
            hint: "\(first.remedy ?? remedy); to allow the downtime: \(flag)"
                + (first.cause == .limit ? "" : "; to exempt only this one: \(first.application.exemption(using: state.kubectl))"))
    }
}
