import Addons
import ClusterModel
import Drivers
import Planning

/// Forecasts a plan's Helm releases in the light of each other.
struct HelmSequence {
    struct Turn {
        let step: Step
        var forecast: ObjectForecast
        /// Nil unless the step applies a release.
        var change: HelmChange?

        var isUninstall: Bool { step.action.name == .uninstallRelease }
    }

    let open: OpenCluster
    let state: ClusterState
    let seen: Observation
    let consents: Consents
    private var spec: ClusterSpec { state.desired.spec }

    /// - Parameter others: the plan's steps before these.
    func turns(of steps: [Step], after others: [Step]) async throws -> [Turn] {
        let addons = Set(others.filter { $0.action.name == .applyAddon }.map(\.address.name))
        let firstRelease = steps.first { $0.action.name == .applyRelease }?.id
        var earlier = HelmChange.EarlierSteps()
        earlier.kinds = DefinedKind.all(in: (spec.manifests ?? []).filter { addons.contains($0.name) }.flatMap(Manifests.outline))
        @Sendable func turn(of step: Step, after earlier: HelmChange.EarlierSteps) async throws -> Turn {
            var earlier = earlier
            earlier.changeObjects = !addons.isEmpty || step.id != firstRelease
            do { return try await self.turn(of: step, after: earlier) } catch let error as SlipwayError { throw error.at(step.address) }
        }
        // Dry runs take long, so they run at once, and only a release that fails by itself gets a second look.
        var turns = ordered(try await steps.concurrentMap(atOnce: 4) { [earlier] in try await turn(of: $0, after: earlier) })
        for index in turns.indices {
            if index > 0, turns[index].change != nil, turns[index].forecast.rejection != nil {
                turns[index] = try await turn(of: turns[index].step, after: earlier)
            }
            let step = turns[index].step
            let forecast = turns[index].forecast
            earlier.deleted.formUnion(forecast.deletes.map(\.title))
            let changed = Set((forecast.objects ?? []).map(\.title))
            earlier.kinds += DefinedKind.all(in: outline(of: step).filter { changed.contains($0.objectTitle) })
            guard forecast.rejection == nil else { continue }
            if turns[index].isUninstall, let later = turns[index...].first(where: { $0.change?.isUnrendered == true }) {
                turns[index].forecast.rejection = Self.refusal(
                    "\(later.step.address.name) comes later, and can't be rendered yet", "apply what it depends on")
            } else if let user = try await user(ofKindsIn: forecast.deletedByHelm, gone: earlier.deleted) {
                turns[index].forecast.rejection = Self.refusal(
                    "that would delete a CRD, and with it \(user)", "remove its custom resources")
            }
        }
        return turns
    }

    private func turn(of step: Step, after earlier: HelmChange.EarlierSteps) async throws -> Turn {
        let release = try await HelmRelease(
            step.address.name, state: state, api: open.clients.api, program: open.infrastructure.helm, run: open.context.run)
        switch step.action.name {
        case .uninstallRelease: return Turn(step: step, forecast: try await ObjectForecast(uninstalling: release, consents: consents))
        case .applyRelease:
            let change = try await HelmChange(of: release, consents: consents, after: earlier, renderings: open.clients.objects.renderings)
            return Turn(step: step, forecast: change.forecast, change: change)
        default: return Turn(step: step, forecast: ObjectForecast(spec: spec, consents: consents))
        }
    }

    private func outline(of step: Step) -> [JSONValue] {
        spec.helmReleases?.first { $0.releaseID == step.address.name }.map(Manifests.outline) ?? []
    }

    /// Removals go first, because they free names and ports. They wait only for the releases that need them a little longer, and for
    /// those that have yet to render, unless an earlier one wants their objects.
    private func ordered(_ turns: [Turn]) -> [Turn] {
        let removals = turns.filter(\.isUninstall)
        let rest = turns.filter { !$0.isUninstall }
        let deleted = removals.flatMap(\.forecast.deletedByHelm)
        var needed = rest.lastIndex { $0.change?.dropsCustomResources == true || $0.change?.isUnrendered == true }.map { $0 + 1 } ?? 0
        if deleted.contains(where: { $0["webhooks"] != nil }) {
            needed = max(needed, rest.prefix { seen.cluster.helmReleases?[$0.step.address.name] != nil }.count)
        }
        let titles = Set(deleted.map(\.objectTitle))
        let position = rest[..<needed].firstIndex { outline(of: $0.step).contains { titles.contains($0.objectTitle) } } ?? needed
        func definesKinds(_ turn: Turn) -> Bool { turn.forecast.deletedByHelm.contains(where: \.isDefinition) }
        return rest[..<position] + removals.filter { !definesKinds($0) } + removals.filter(definesKinds) + rest[position...]
    }

    /// Names an object that a release or an entry still has when its CRD is deleted. Helm could never change that release again.
    private func user(ofKindsIn deleted: [JSONValue], gone: Set<String>) async throws -> String? {
        let wanted = deleted.contains(where: \.isDefinition) ? spec.entries.flatMap(Manifests.outline) : []
        for definition in deleted where definition.isDefinition {
            guard let kind = DefinedKind.all(in: [definition]).first else { continue }
            if !wanted.contains(where: { $0.objectTitle == definition.objectTitle }), let object = wanted.first(where: kind.defines) {
                return "\(object.objectTitle), which the spec has"
            }
            guard let path = definition.pathOfDefinedObjects else { continue }
            for metadata in try await open.clusterAccess(state).metadata(at: path) {
                let object: JSONValue = ["kind": definition["spec"]?["names"]?["kind"] ?? "", "metadata": metadata]
                guard let owner = object.helmRelease, seen.cluster.helmReleases?[owner] != nil else { continue }
                if !gone.contains(object.objectTitle) { return "\(object.objectTitle) of the release \(owner)" }
            }
        }
        return nil
    }

    private static func refusal(_ cause: String, _ action: String) -> SlipwayError {
        SlipwayError(.refused, doing: "ordering the Helm releases", cause: cause, hint: "\(action) in an earlier commit")
    }
}
