import Addons
import ClusterModel

/// When a command works on Helm releases.
public enum HelmTurn: Sendable {
    /// Commands for machines leave releases alone, so that they need no Helm and no release can hold them up.
    case never
    case withUpdate
    /// With the update, unless a rolling update follows.
    case afterRoll
}

/// Plans the work on Helm releases. They take turns in the spec's order, because a chart may depend on anything in an earlier one.
struct HelmSteps {
    private let input: PlanningInput
    private let due: [(id: String, status: HelmStatus)]
    private var spec: ClusterSpec { input.desired.spec }

    init(_ input: PlanningInput) {
        self.input = input
        let all = HelmStatus.all(
            in: input.desired.spec, releases: input.observation.cluster.helmReleases, state: input.state)
        due = input.observation.cluster.helmFailure == nil ? all.filter { !$0.status.matchesSpec } : []
    }

    /// Takes the add-ons that have to wait for a release out of the plan.
    /// - Returns: the steps for the releases and for those add-ons, if it is this plan's turn. Nothing else may wait for them.
    func steps(following plan: inout Plan) -> [Step] {
        guard !due.isEmpty else { return [] }
        let waiting = removeWaitingAddons(from: &plan)
        guard isTurn(of: plan) else {
            mentionPostponedReleases(in: &plan)
            return []
        }

        var steps: [Step] = []
        for (id, status) in due {
            let after = steps.last.map { [$0.id] } ?? prerequisites(in: plan)
            steps.append(step(for: id, status, after: after))
        }
        return steps + waiting
    }

    private func mentionPostponedReleases(in plan: inout Plan) {
        let names = due.map(\.id).joined(separator: ", ")
        if input.helmTurn == .never {
            guard input.knowsWorkload, [.update, .roll].contains(plan.intent) else { return }
            plan.warnings.append(
                "these Helm releases differ from the spec: \(names); to apply them: \(slipway: "update cluster \(input.state.name)")")
        } else if plan.intent == .create {
            plan.notes = (plan.notes ?? []) + ["these Helm releases are planned afterwards: \(names)"]
        }
    }

    private func isTurn(of plan: Plan) -> Bool {
        guard !plan.isDeferred, input.knowsWorkload || plan.intent == .create else { return false }
        let isUpdate = [.create, .update].contains(plan.intent)
        return switch input.helmTurn {
        case .never: false
        case .withUpdate: isUpdate
        case .afterRoll: plan.intent == .roll || (isUpdate && plan.needsRoll != true)
        }
    }

    private func step(for id: String, _ status: HelmStatus, after: [String]) -> Step {
        let newest = input.observation.cluster.helmReleases?[id]
        let entry = spec.helmReleases?.first { $0.releaseID == id }
        let action: ClusterAction =
            if status == .toDisown {
                .disownRelease
            } else if let entry {
                actionToApply(entry, status, over: newest)
            } else {
                .uninstallRelease(revision: newest?.number ?? 0)
            }
        let reason = Reason("Helm release", old: status == .missing ? nil : status.summary, new: entry.map(chartAndVersion))
        return Step(Address(.release, id), .cluster(action), after: after, reason: reason)
    }

    private func actionToApply(_ entry: ManifestSpec, _ status: HelmStatus, over newest: HelmRevision?) -> ClusterAction {
        let digest = entry.objectsID ?? ""
        // Someone else's pending revision can't be compared, so its outcome needs another plan.
        let isInProgress = newest?.isPending == true && newest?.isInterrupted == false
        let revision = isInProgress ? nil : newest?.number

        if status == .missing || newest?.isUnfinishedInstall == true {
            return .applyRelease(digest: digest, revision: revision, change: .install)
        }
        return .applyRelease(digest: digest, revision: revision, change: newest?.isManaged == true ? .upgrade : .adopt)
    }

    private func chartAndVersion(of entry: ManifestSpec) -> String {
        let words = [entry.settings.chart, entry.settings.version].compactMap(\.self)
        return TerminalText.clean(words.joined(separator: " "))
    }

    /// Returns the last steps of the plan, apart from those of the user's own applications, whose pods may need a release.
    private func prerequisites(in plan: Plan) -> [String] {
        let applied = plan.targets(of: .applyAddon)
        let applications = (spec.manifests ?? []).filter { applied.contains($0.name) && isApplication($0) }
        let skipped = Set(applications.map { Step.id(Address(.addon, $0.name), .applyAddon) })
        let others = plan.steps.filter { !skipped.contains($0.id) }
        let awaited = Set(others.flatMap(\.after))
        return others.map(\.id).filter { !awaited.contains($0) }
    }

    /// Returns whether the manifest has workloads, and defines no kinds that a release could need.
    private func isApplication(_ entry: ManifestSpec) -> Bool {
        let objects = Manifests.outline(of: entry).map(AddonRecord.Reference.init)
        return objects.contains(where: \.isWorkload) && !objects.contains { $0.kind == "CustomResourceDefinition" }
    }

    /// Returns the steps that apply a release which defines kinds, each with those kinds.
    private func kindDefiners() -> [(step: String, kinds: [DefinedKind])] {
        (spec.helmReleases ?? []).compactMap { entry in
            guard due.contains(where: { $0.id == entry.releaseID && $0.status.needsHelm }) else { return nil }
            let kinds = DefinedKind.all(in: Manifests.outline(of: entry))
            guard !kinds.isEmpty else { return nil }
            return (step: Step.id(Address(.release, entry.releaseID), .applyRelease), kinds: kinds)
        }
    }

    /// Removes the steps of the manifests that use a kind from a release, and of the add-ons that wait for those.
    private func removeWaitingAddons(from plan: inout Plan) -> [Step] {
        let definers = kindDefiners()
        guard !definers.isEmpty else { return [] }

        var waiting: [Step] = []
        for var step in plan.steps where step.action.name == .applyAddon {
            let manifest = spec.manifests?.first { $0.name == step.address.name }
            let objects = manifest.map(Manifests.outline) ?? []
            func isUsed(_ kind: DefinedKind) -> Bool { objects.contains { kind.defines($0) } }
            let needed = definers.filter { $0.kinds.contains(where: isUsed) }
            guard !needed.isEmpty || waiting.contains(where: { step.after.contains($0.id) }) else { continue }
            step.after += needed.map(\.step)
            waiting.append(step)
        }

        let moved = Set(waiting.map(\.id))
        plan.steps.removeAll { moved.contains($0.id) }
        for index in plan.steps.indices {
            plan.steps[index].after.removeAll(where: moved.contains)
        }
        return waiting
    }
}
