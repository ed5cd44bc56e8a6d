import Addons
package import ClusterModel
package import Planning

/// Installs, upgrades and uninstalls Helm releases.
package struct HelmDriver: Driver {
    private let api: APIConnection
    private let stored: any StoredObjectSource
    private let program: (any HelmAccess)?
    private let consents: Consents

    package init(api: APIConnection, stored: any StoredObjectSource, program: (any HelmAccess)?, consents: Consents) {
        self.api = api
        self.stored = stored
        self.program = program
        self.consents = consents
    }

    package func perform(_ step: Step, in context: StepContext) async throws -> StepOutcome {
        let state = try await stored.loading(into: context.state())
        let release = try await HelmRelease(step.address.name, state: state, api: api, program: program, run: context.run)
        switch step.action {
        case .cluster(.applyRelease(_, let revision, _)): return try await apply(release, in: step, planned: revision, context: context)
        case .cluster(.uninstallRelease(let revision)): return try await uninstall(release, in: step, planned: revision, context: context)
        case .cluster(.disownRelease): return try await disown(release)
        default: throw step.wrongDriverError(to: .cluster)
        }
    }

    /// - Parameter planned: the release's newest revision during planning.
    private func apply(_ release: HelmRelease, in step: Step, planned: Int?, context: StepContext) async throws -> StepOutcome {
        let stuck = StuckPods(of: release, context: context)
        do {
            let outcome = try await attempt(release, in: step, planned: planned, stuck: stuck, context: context)
            if release.entry?.helm.wait == false { try await stuck.delete() }
            return outcome
        } catch let error as SlipwayError where error.code == .failed {
            // Helm 4 gives up as soon as it sees a pod that has failed.
            try? await stuck.delete()
            guard await !stuck.deleted.isEmpty, let newest = try await release.history().last, newest.isOwn else { throw error }
            return try await attempt(release, in: step, planned: newest.number, stuck: stuck, context: context)
        }
    }

    private func attempt(_ release: HelmRelease, in step: Step, planned: Int?, stuck: StuckPods, context: StepContext) async throws
        -> StepOutcome
    {
        let state = release.state
        let newest = try await release.history().last
        let apiHost = state.network?.apiAddress
        guard let entry = release.entry, HelmStatus(of: entry, newest: newest, apiHost: apiHost) != .installed else { return .unchanged }
        try await takeOver(newest, of: release, planned: planned, context: context)
        // A pending revision can't be compared, but the plan that began it has shown the same change.
        let reviewed: Step? = newest?.isPending == true && newest?[.digest] == entry.objectsID ? nil : step
        var change = try await HelmChange(of: release, consents: consents, renderings: stored.renderings)
        try change.forecast.requireSafe(asReviewedIn: reviewed)
        let inNamespace: JSONValue = ["metadata": ["namespace": .string(release.namespace)]]
        let writer = ObjectWriter(release.cluster.access, state: state, context: context)
        try await writer.createNamespaces(for: [inNamespace], of: entry.name)
        try await writer.createMissingNamespaces(for: [inNamespace], of: entry.name)
        for object in change.definitions { try await writer.apply(try entry.objects?.completing(object) ?? object, replacing: []) }
        if !change.definitions.isEmpty {
            change = try await HelmChange(of: release, consents: consents, hasDefinitions: true, renderings: stored.renderings)
            try change.forecast.requireSafe(asReviewedIn: reviewed)
        }
        let revision = (newest?.number ?? 0) + (change.isInstalledAlready ? 0 : 1)
        let hasAddress = change.chart.values != entry.objects?.inputs.request.values
        let labels: [HelmRevision.Label: String?] = [
            .operation: change.operation.label(of: revision), .digest: entry.objectsID,
            .apiHost: hasAddress ? apiHost.map(HelmStatus.label(forAPIHost:)) : nil,
            .position: state.desired.spec.helmReleases?.firstIndex(of: entry).map { "\($0)" },
        ]
        if change.isInstalledAlready, let newest {
            try await release.label(newest, labels)
        } else {
            try await run(change, on: release, labels: labels, stuck: stuck, context: context)
        }
        let status = HelmStatus(of: entry, newest: try await release.history().last, apiHost: apiHost)
        guard status == .installed else {
            throw SlipwayError(
                .failed, doing: "checking the Helm release", cause: "its status is: \(status.summary)",
                hint: "\(command: release.command("history"))")
        }
        return .changed
    }

    private func run(
        _ change: HelmChange, on release: HelmRelease, labels: [HelmRevision.Label: String?], stuck: StuckPods, context: StepContext
    )
        async throws
    {
        try await change.base?.record(in: release, upcoming: change.operation == .install ? change.manifest : "")
        for object in change.remains.outdated { try await release.cluster.delete(object) }
        let writer = ObjectWriter(release.cluster.access, state: release.state, context: context)
        for object in change.remains.outdated { try await writer.waitUntilDeleted(object) }
        func patch() async throws { for (object, patch) in change.remains.patches { try await release.cluster.patch(object, patch) } }
        // The old pods may need a Secret's keys for as long as hooks run, and for good if one fails.
        let patchesLast = change.operation == .upgrade && change.hasHooksBefore
        if !patchesLast { try await patch() }
        // An upgrade inherits labels, unless they are `null`.
        let pairs = labels.filter { $0.value != nil || change.operation == .upgrade }.map { "\($0.key.rawValue)=\($0.value ?? "null")" }
        var options = ["--labels", pairs.sorted().joined(separator: ",")]
        if release.entry?.helm.wait != false { options.append("--wait") }
        if release.entry?.helm.waitForJobs == true { options.append("--wait-for-jobs") }
        if change.takesObjects { options.append("--take-ownership") }
        // The hooks of an installation have run already, and may initialize a database.
        if change.isMove { options.append("--no-hooks") }
        try await release.runWatching(change.operation, change.chart, options, stuck: stuck, context: context)
        if patchesLast { try await patch() }
    }

    private func uninstall(_ release: HelmRelease, in step: Step, planned: Int, context: StepContext) async throws -> StepOutcome {
        guard let newest = try await release.history().last, newest.isManaged else { return .unchanged }
        try await takeOver(newest, of: release, planned: planned, context: context)
        var forecast = ObjectForecast(spec: release.state.desired.spec, consents: consents)
        let base = try await forecast.addUninstall(of: release)
        try forecast.requireSafe(asReviewedIn: step)
        // Helm would miss the objects that a failed upgrade has dropped, and fail at a kind that is gone.
        try await base?.record(in: release)
        try await release.label(newest, [.operation: HelmRevision.Operation.uninstall.label(of: newest.number)])
        try await release.runWatching(.uninstall, nil, ["--wait"], context: context)
        return .changed
    }

    private func disown(_ release: HelmRelease) async throws -> StepOutcome {
        // A rollback would bring back the labels of an old revision. The newest goes last, so that a rerun finds the rest.
        let labeled = try await release.history().filter { $0[.operation] != nil }
        if let newest = labeled.last, newest.isInterrupted { try await release.change(newest, status: "failed") }
        let none = Dictionary(uniqueKeysWithValues: HelmRevision.Label.allCases.map { ($0, String?.none) })
        for revision in labeled { try await release.label(revision, none) }
        return labeled.isEmpty ? .unchanged : .changed
    }

    /// Makes sure that the release is the one that was reviewed, and that Helm will work on it.
    private func takeOver(_ newest: HelmRevision?, of release: HelmRelease, planned: Int?, context: StepContext) async throws {
        if let newest, newest.isPending, !newest.isInterrupted {
            throw SlipwayError(
                .refused, doing: "changing the Helm release",
                cause: "revision \(newest.number) is \(newest.status), and Slipway didn't begin that",
                hint: "wait until that Helm has finished; if it was killed, go back first: \(command: release.command("rollback"))")
        }
        guard newest?.number == planned else { throw SlipwayError(stalePlan: "the release has another revision now") }
        guard let newest, newest.isPending else { return }
        context.progress("revision \(newest.number) was interrupted: marking it as failed")
        try await release.change(newest, status: "failed")
    }
}
