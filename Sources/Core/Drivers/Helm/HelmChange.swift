package import Addons
package import ClusterModel
import Foundation
package import Planning

/// Compares an entry of `helmReleases` with its live release, through Helm's own dry run.
package struct HelmChange: Sendable {
    /// The effects of the steps that precede a release in its plan.
    package struct EarlierSteps: Sendable {
        package var changeObjects = false
        /// The titles of the objects that they delete.
        package var deleted: Set<String> = []
        /// The kinds whose definitions they create or change.
        package var kinds: [DefinedKind] = []

        package init() {}
    }

    package private(set) var forecast: ObjectForecast
    let operation: HelmRevision.Operation
    let chart: (files: [String: Data], values: JSONValue)
    /// The objects of the chart's `crds` folder that have to be applied first.
    private(set) var definitions: [JSONValue] = []
    /// Whether someone else has installed just what the entry says.
    private(set) var isInstalledAlready = false
    /// Whether objects exist that Helm doesn't own yet, and whether `manifests` had installed the whole chart.
    private(set) var takesObjects = false
    private(set) var isMove = false
    /// Whether neither Helm's dry run nor `helm template` has succeeded so far.
    package private(set) var isUnrendered = false
    /// Whether a custom resource leaves the release, which needs its kind and its operator for that.
    package private(set) var dropsCustomResources = false
    private(set) var base: HelmBase?
    private(set) var manifest = ""
    private(set) var hasHooksBefore = false
    private(set) var remains = HelmRemains()

    private let earlier: EarlierSteps
    private let release: HelmRelease
    private let stored: StoredObjects
    private let parser: HelmObjects

    /// - Parameters:
    ///   - renderings: returns the stored renderings of `manifests`.
    ///   - hasDefinitions: whether `definitions` have just been applied.
    package init(
        of release: HelmRelease, consents: Consents, after earlier: EarlierSteps = EarlierSteps(), hasDefinitions: Bool = false,
        renderings: () async throws -> [StoredObjects]
    ) async throws {
        guard let entry = release.entry, let stored = entry.objects, let files = stored.chart?.files else {
            throw (release.entry ?? ManifestSpec(name: release.name)).missingObjects
        }
        self.release = release
        self.stored = stored
        self.earlier = earlier
        parser = HelmObjects(of: release)
        let values = ChartPlaceholders.resolving(stored.inputs.request.values, apiHost: release.state.network?.apiAddress ?? "")
        chart = (files, values)
        forecast = ObjectForecast(spec: release.state.desired.spec, consents: consents)
        let history = try await release.history()
        let newest = history.last.flatMap { $0.isUninstalled ? nil : $0 }
        operation = newest?.isUnfinishedInstall == false ? .upgrade : .install
        try await checkDefinitions(policy: hasDefinitions ? .skip : entry.settings.crds ?? .create)
        let forDefinitions = forecast
        if let newest, newest.isPending {
            let reason = newest.isInterrupted ? "its last change was interrupted" : "Slipway won't change it while it is \(newest.status)"
            forecast.warnings.append("\(release.id) can't be compared yet: \(reason)")
            if newest.isInterrupted { try await checkTemplates() }
            return
        }
        if newest != nil { base = try await HelmBase(of: release, history: history, parser: parser) }
        guard let (new, again) = try await render() else { return }
        let second = try await parser.objects(of: again)
        let objects = try await parser.objects(of: new)
        release.cluster.run.secretFilter.add(texts: objects.secretTexts)
        manifest = new.manifest ?? ""
        hasHooksBefore = !ChartHook.all(in: objects.outline, .before, upgrade: operation == .upgrade).isEmpty
        try await base?.prepare(for: objects, in: release)
        if let base {
            let wanted = objects.lastingObjects
            dropsCustomResources = base.revisions.flatMap(\.outline).map(AddonRecord.Reference.init).contains {
                $0.isCustom && wanted[$0.identity] == nil
            }
            remains = HelmRemains(of: base, in: objects, isInstall: operation == .install)
            try await forecast.addDeletions(of: remains.outdated, from: release, isUninstall: false, keepsVolumes: objects.hasVolumes)
            let titles = Set(forecast.deletes.map(\.title))
            remains.outdated.removeAll { !titles.contains($0.objectTitle) }
        }
        try await compare(objects, second, with: operation == .upgrade ? base?.objects : nil, renderings: renderings)
        guard let newest, !newest.isOwn, newest.isDeployed, let base, !base.isRebuilt else { return }
        let content = try await release.content(of: newest)
        guard content.config ?? [:] == new.config ?? [:], content.chart?.metadata == new.chart?.metadata,
            objects.differences(from: base.objects).isSubset(of: objects.differences(from: second))
        else { return }
        // An upgrade would only run hooks and replace random data.
        isInstalledAlready = true
        forecast = forDefinitions
    }

    private mutating func checkDefinitions(policy: ManifestSpec.DefinitionPolicy) async throws {
        let all = policy == .skip ? [] : stored.chart?.definitions ?? []
        forecast.objects = []
        for (object, live) in zip(all, try await all.concurrentMap { [release] in try await release.cluster.get($0) }) {
            guard live == nil || policy == .update else { continue }
            definitions.append(object)
            forecast.objects?.append(ObjectChange(object.objectTitle, live == nil ? .create : .apply))
            if let live {
                try await forecast.checkDefinition(live: live, in: release.cluster) { [stored] in try stored.completing(object) }
            }
        }
    }

    /// Returns two dry runs, whose differences are random data.
    private mutating func render() async throws -> (HelmRelease.Content, HelmRelease.Content)? {
        do {
            let both = try await [1, 2].concurrentMap { [release, operation, chart] _ in try await release.dryRun(operation, chart) }
            return (both[0], both[1])
        } catch let failure as HelmFailure {
            try await record(failure)
            return nil
        }
    }

    /// Finds a mistake in the chart or its values before the run changes an interrupted release.
    private mutating func checkTemplates() async throws {
        do {
            try await release.renderTemplates(operation, chart)
        } catch let failure as HelmFailure {
            try await record(failure)
        }
    }

    /// Rejects the change, unless a step that comes first may let the chart render.
    private mutating func record(_ failure: HelmFailure) async throws {
        let message = TerminalText.clean(failure.message)
        guard !failure.message.contains("cluster unreachable") else {
            throw SlipwayError(.unreachable, doing: "running helm", cause: message, hint: "run the same command again")
        }
        let needsDefinitions = !definitions.isEmpty && stored.chart?.renderingProblem == nil
        if try await needsDefinitions ? true : mayNeedEarlierSteps() {
            isUnrendered = stored.chart?.renderingProblem != nil
            let expected = stored.outline.filter { !$0.isDefinition }.map { ObjectChange($0.objectTitle, .apply) }
            forecast.objects? += expected
            let reason = needsDefinitions ? "its CRDs are applied" : "the earlier steps are done; until then: \(message)"
            forecast.warnings.append("\(release.id) can be compared only once \(reason)")
        } else {
            forecast.rejection = SlipwayError(
                .invalidSpec, doing: "rendering the chart", cause: "helm failed: \(message)", hint: "correct the chart or its values")
        }
    }

    private func mayNeedEarlierSteps() async throws -> Bool {
        guard earlier.changeObjects else { return false }
        if ChartContents(chart.files).asksCluster { return true }
        guard stored.chart?.renderingProblem == nil else { return false }
        for object in stored.outline.filter({ AddonRecord.Reference($0).isCustom }).uniqued(by: { $0["kind"] }) {
            if earlier.kinds.contains(where: { $0.defines(object) }) { return true }
            // An operator may define its kinds only when it runs.
            let kinds = try await release.cluster.get(path: "/apis/\(AddonRecord.Reference(object).apiVersion)")?["resources"]?.elements
            if kinds?.contains(where: { $0["kind"] == object["kind"] }) != true { return true }
        }
        return false
    }

    private mutating func compare(
        _ new: StoredObjects, _ second: StoredObjects, with old: StoredObjects?, renderings: () async throws -> [StoredObjects]
    ) async throws {
        let before = old?.lastingObjects ?? [:]
        func previous(_ object: JSONValue) -> JSONValue? { before[AddonRecord.Reference(object).identity] }
        let applied = new.outline.filter { ChartHook($0)?.isFor(upgrade: operation == .upgrade) != false }
        let touched = applied.filter { object in
            let name = object["metadata"]?["name"]?.text ?? ""
            if object["kind"] == "Secret" || object.isDefinition && new.schemas[name] != old?.schemas[name] { return true }
            return ChartHook(object) == nil ? object != previous(object) : AddonRecord.Reference(object).holdsData
        }
        let deleted = earlier.deleted.union(remains.outdated.map(\.objectTitle))
        let lives = try await touched.concurrentMap { [release] in
            deleted.contains($0.objectTitle) ? nil : try await release.cluster.get($0)
        }
        let existing = zip(touched, lives).compactMap { object, live in ChartHook(object) == nil && previous(object) == nil ? live : nil }
        let handover = try await HelmHandover(of: existing, to: release, as: new, renderings: renderings)
        takesObjects = handover.takesObjects
        isMove = handover.isMove && old == nil
        forecast.rejection = handover.refusal
        let missing = Set(zip(touched, lives).filter { $0.1 == nil }.map(\.0.objectTitle))
        var changes = new.changes(since: old ?? handover.rendering, isNew: false, isUpgrade: operation == .upgrade)
        for index in changes.indices where changes[index].change == .apply && missing.contains(changes[index].title) {
            changes[index].change = .create
        }
        let fresh = touched.filter { $0["kind"] == "Secret" && missing.contains($0.objectTitle) && previous($0) == nil }
        if operation == .install {
            let generated = fresh.filter { $0.irreplaceableData != second.counterpart(of: $0)?.irreplaceableData }
            try await forecast.warnOfOldVolumes(among: applied, with: generated, in: release.cluster)
        }
        forecast.objects? += changes.filter { !handover.isMove || old != nil || $0.change != .hook }
        if isMove { forecast.warnings.append("\(release.id) takes over the objects of manifests, and runs no hooks for that") }
        for (object, live) in zip(touched, lives) where !isMove || ChartHook(object) == nil {
            if object["kind"] == "Secret" { compareSecret(object, second: second, live: live, earlier: previous(object)) }
            if live != nil, ChartHook(object) != nil, !object.isDefinition, AddonRecord.Reference(object).holdsData {
                forecast.deletes.append(DeletedObject(object.objectTitle, holdsData: true))
                forecast.addLoss(object.objectTitle, "is a hook, which Helm would delete with its data", consent: .deleteManifestData)
            }
            guard object.isDefinition, let live else { continue }
            try await forecast.checkDefinition(live: live, in: release.cluster) { try new.completing(object) }
        }
        let wanted = new.lastingObjects
        let gone = (old?.outline ?? []).filter { ChartHook($0) == nil && wanted[AddonRecord.Reference($0).identity] == nil }
        try await forecast.addDeletions(of: gone, from: release, isUninstall: false, keepsVolumes: new.hasVolumes)
        guard forecast.rejection == nil else { return }
        let known = base?.objects.lastingObjects ?? [:]
        let patches = zip(touched, lives).map {
            ($0, $1 == nil ? nil : $0.mergePatch(since: known[AddonRecord.Reference($0).identity] ?? [:]))
        }
        try await findRejections(among: patches, kinds: earlier.kinds + DefinedKind.all(in: definitions + touched))
    }

    private mutating func compareSecret(_ secret: JSONValue, second: StoredObjects, live: JSONValue?, earlier: JSONValue?) {
        let current = (live ?? earlier)?["data"]?.members ?? [:]
        let again = second.counterpart(of: secret)
        let replaced = current.filter { key, value in
            // Helm leaves the keys alone that it has never set.
            value != "" && value != secret["data"]?[key] && (secret["data"]?[key] ?? earlier?["data"]?[key]) != nil
        }
        // Nothing depends on the passwords of an installation that has failed and has no volumes.
        let isUnused = operation == .install && live?.helmRelease == release.id && live?.addon == nil && !second.hasVolumes
        let irreplaceable = isUnused ? [:] : (live ?? earlier)?.irreplaceableData ?? [:]
        let generated = replaced.filter { irreplaceable[$0.key] != nil && secret["data"]?[$0.key] != again?["data"]?[$0.key] }
        forecast.replaceData(
            of: secret.objectTitle, in: replaced.keys.map { ".data.\($0)" }, generated: generated.keys.map { ".data.\($0)" })
    }

    /// Helm's dry run doesn't send the objects to the API.
    /// - Parameter kinds: the kinds whose definitions change first, so that the API can't judge their objects yet.
    private mutating func findRejections(among changes: [(object: JSONValue, patch: JSONValue?)], kinds: [DefinedKind]) async throws {
        let checked = changes.filter { change in
            ChartHook(change.object) == nil && !change.object.isDefinition && !kinds.contains { $0.defines(change.object) }
        }
        let reasons = try await checked.concurrentMap { [release] object, patch in
            try await release.cluster.access.rejection(of: object, patch: patch).map { "\(object.objectTitle): \($0)" }
        }.compactMap(\.self)
        guard !reasons.isEmpty else { return }
        forecast.rejection = SlipwayError(rejecting: reasons)
    }
}
