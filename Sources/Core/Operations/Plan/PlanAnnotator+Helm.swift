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
        let all = HelmStatus.all(in: desired.spec, releases: seen.cluster.helmReleases, apiHost: state.network?.apiAddress)
        // A repair of the control plane must work without Helm, so an unreadable release counts only if its entry has changed.
        let isUnread = state.etcd.isInitialised && seen.cluster.api.status != .ready
        guard isUnread ? desired.spec.helmReleases != state.desired.spec.helmReleases : all.contains(where: \.status.needsHelm) else {
            return
        }
        _ = try await HelmRelease.require(open.infrastructure.helm).majorVersion()
    }

    /// Adds to each step of a Helm release what it does to the release's objects.
    func addingHelmForecast(to plan: Plan) async throws -> Plan {
        let indices = plan.steps.indices.filter { [.applyRelease, .uninstallRelease].contains(plan.steps[$0].action.name) }
        let located = state.showing(desired).refreshed(by: seen.cloud)
        let forecasts = try await indices.concurrentMap(atOnce: 4) { index -> ObjectForecast in
            let step = plan.steps[index]
            do {
                guard seen.cluster.api.status == .ready else { return Self.forecastWithoutCluster(step, spec: desired.spec, drain: drain) }
                let release = try await HelmRelease(
                    step.address.name, state: located, api: open.clients.api, program: open.infrastructure.helm, run: open.context.run)
                if step.action.name == .uninstallRelease { return try await ObjectForecast(uninstalling: release, overrides: drain) }
                let follows = plan.steps[..<index].contains { [.applyAddon, .applyRelease].contains($0.action.name) }
                return try await HelmChange(of: release, overrides: drain, followsOtherChanges: follows) {
                    try await open.clients.objects.renderings()
                }.forecast
            } catch let error as SlipwayError {
                throw error.at(step.address)
            }
        }
        var plan = plan
        for (index, forecast) in zip(indices, forecasts) {
            forecast.add(to: &plan.steps[index])
            plan.warnings += plan.steps[index].warnings ?? []
        }
        return plan
    }

    private static func forecastWithoutCluster(_ step: Step, spec: ClusterSpec, drain: DrainOverrides) -> ObjectForecast {
        let stored = spec.helmReleases?.first { $0.releaseID == step.address.name }?.objects
        var forecast = ObjectForecast(spec: spec, overrides: drain)
        forecast.objects = stored?.outline.map { ObjectChange($0.objectTitle, .create) }
        if let problem = stored?.chart?.renderingProblem {
            forecast.warnings = ["\(step.address.name) can't be rendered without a cluster, and may fail: \(problem)"]
        }
        return forecast
    }
}
