import Addons
import ClusterModel
import Drivers
import Planning

extension PlanAnnotator {
    /// Fails the first plan of a command that will need Helm, even if only a later one has steps for it.
    func requireHelm() async throws {
        guard helmTurn != .never else { return }
        if let failure = seen.cluster.helmFailure, desired.spec.helmReleases ?? state.desired.spec.helmReleases != nil {
            throw SlipwayError(
                .failed, at: Address(.cluster, state.name), doing: "listing the Helm releases", cause: failure,
                hint: "to work only on the machines: \(slipway: "rolling-update cluster \(state.name)", isLiteral: true)")
        }
        let all = HelmStatus.all(in: desired.spec, releases: seen.cluster.helmReleases, state: state)
        // A repair of the control plane must work without Helm, so an unreadable release counts only if its entry has changed.
        let isUnread = state.etcd.isInitialised && seen.cluster.api.status != .ready
        guard isUnread ? desired.spec.helmReleases != state.desired.spec.helmReleases : all.contains(where: \.status.needsHelm) else {
            return
        }
        _ = try await HelmRelease.require(open.infrastructure.helm).majorVersion()
    }

    /// Adds to each step of a Helm release what it does to the release's objects, and puts the steps into an order that works.
    func addingHelmForecast(to plan: Plan) async throws -> Plan {
        var plan = advisingReleasesFirst(plan)
        let slots = plan.steps.indices.filter { plan.steps[$0].address.kind == .release }
        guard let first = slots.first else { return plan }
        let steps = slots.map { plan.steps[$0] }
        let turns: [HelmSequence.Turn]
        if seen.cluster.api.status == .ready {
            let sequence = HelmSequence(open: open, state: state.showing(desired).refreshed(by: seen.cloud), seen: seen, consents: consents)
            turns = try await sequence.turns(of: steps, after: Array(plan.steps[..<first]))
        } else {
            turns = steps.map {
                HelmSequence.Turn(step: $0, forecast: Self.forecastWithoutCluster($0, spec: desired.spec, consents: consents))
            }
        }
        var after = plan.steps[first].after
        for (slot, turn) in zip(slots, turns) {
            plan.steps[slot] = turn.step
            plan.steps[slot].after = after
            after = [turn.step.id]
            guard turn.step.action.name != .disownRelease else { continue }
            turn.forecast.add(to: &plan.steps[slot])
            plan.warnings += plan.steps[slot].warnings ?? []
        }
        return plan
    }

    /// Releases follow a roll, so the roll has to find room for the pods as they are now.
    private func advisingReleasesFirst(_ plan: Plan) -> Plan {
        let all = HelmStatus.all(in: desired.spec, releases: seen.cluster.helmReleases, state: state)
        guard helmTurn == .afterRoll, all.contains(where: { $0.status == .outdated || $0.status == .toUninstall }) else { return plan }
        let update: Advice = "\(slipway: "update cluster -f FILE --yes", isLiteral: true)"
        var plan = plan
        for (index, outage) in (plan.outages ?? []).enumerated() where outage.cause == .noRoom {
            let advice: Advice = "if a Helm release of this change needs less room, apply that first: \(update)"
            plan.outages?[index].remedy = [outage.remedy, advice].compactMap(\.self).joined(separator: "; ")
        }
        return plan
    }

    private static func forecastWithoutCluster(_ step: Step, spec: ClusterSpec, consents: Consents) -> ObjectForecast {
        let stored = spec.helmReleases?.first { $0.releaseID == step.address.name }?.objects
        var forecast = ObjectForecast(spec: spec, consents: consents)
        forecast.objects = stored?.outline.map { ObjectChange($0.objectTitle, .create) }
        if let problem = stored?.chart?.renderingProblem {
            forecast.warnings = ["\(step.address.name) can't be rendered without a cluster, and may fail: \(problem)"]
        }
        return forecast
    }
}
