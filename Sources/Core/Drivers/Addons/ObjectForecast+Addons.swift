package import Addons
package import ClusterModel
import Planning

/// The forecast for objects that Slipway applies itself.
extension ObjectForecast {
    /// Returns the stored renderings of `manifests`, including earlier ones.
    package typealias Renderings = () async throws -> [StoredObjects]

    /// Adds what becomes of the objects that the add-on no longer has, now or since an earlier change.
    package mutating func addLeftovers(of record: AddonRecord?, wanted: [JSONValue], ownership: AddonOwnership, renderings: Renderings)
        async throws
    {
        let name = ownership.name
        let references = Set(wanted.map(AddonRecord.Reference.init))
        let left = try await (ownership.keptObjects() + (record?.objects ?? [])).filter { !references.contains($0) }.uniqued { $0 }
        var custom = [String]()
        var data = [String]()
        for leftover in try await ownership.leftovers(of: left) {
            let title = leftover.reference.title
            switch leftover.fate {
            case .deleted where leftover.reference.kind == "Secret":
                let mayBeGenerated = try await renderings().contains { $0.hasGeneratedData(in: title) }
                let isGenerated = mayBeGenerated && !leftover.object.irreplaceableData.isEmpty
                deletes.append(DeletedObject(title, holdsData: isGenerated))
                // A revert would generate other passwords, for volumes that still have these.
                guard isGenerated, !wanted.isEmpty else { continue }
                addLoss(title, "would be deleted with its generated data", consent: .deleteManifestData)
            case .deleted: deletes.append(DeletedObject(title))
            case .keptUnlessListed where !allows(.deleteCustomObjects, for: title): custom.append(title)
            case .dataKeptUnlessListed where !allows(.deleteManifestData, for: title): data.append(title)
            case .deletedWithData, .keptUnlessListed, .dataKeptUnlessListed: deletes.append(DeletedObject(title, holdsData: true))
            case .isReleased: break
            }
        }
        if !custom.isEmpty { warnings.append(Planner.warning(onKeeping: custom, of: name)) }
        if !data.isEmpty {
            warnings.append(
                "\(name): these stay in the cluster with their data, because allowDataLoss doesn't list them, "
                    + "unless you pass --delete-manifest-data: \(data.joined(separator: ", "))")
        }
    }

    /// Adds the data that applying a user's objects would take from Secrets and custom resources.
    package mutating func checkData(
        of objects: [JSONValue], live: [AddonRecord.Reference: JSONValue], ownership: AddonOwnership, renderings: Renderings
    ) async throws {
        let stored = ownership.entry?.objects
        let fresh = objects.filter { live[AddonRecord.Reference($0)] == nil && stored?.hasGeneratedData(in: $0.objectTitle) == true }
        if !live.values.contains(where: { AddonRecord.Reference($0).isWorkload }) {
            try await warnOfOldVolumes(among: objects, with: fresh.filter { !$0.irreplaceableData.isEmpty }, in: ownership.cluster)
        }
        for object in objects {
            guard let there = live[AddonRecord.Reference(object)] else { continue }
            if object.isDefinition {
                try await checkDefinition(live: there, in: ownership.cluster) { try stored?.completing(object) ?? object }
            }
            if object["kind"] == "Secret", let stored { try await checkSecret(object, of: stored, live: there, renderings: renderings) }
        }
    }

    private mutating func checkSecret(_ secret: JSONValue, of stored: StoredObjects, live: JSONValue, renderings: Renderings) async throws {
        let differing = (live["data"]?.members ?? [:]).filter { $0.value != "" && $0.value != secret["data"]?[$0.key] }.keys.sorted()
        guard !differing.isEmpty else { return }
        let title = secret.objectTitle
        let earlier = try await renderings()
        func wasGenerated(_ key: String) -> Bool {
            earlier.contains { $0.hasWritten(key, of: live) && $0.hasGeneratedData(in: title, key: key) }
        }
        let changed = differing.filter { secret["data"]?[$0] != nil }
        let generated = changed.filter { stored.regenerates($0, of: secret, live: live, renderings: earlier) }
        // A change of the values can be reverted, unless it replaces generated data or someone else's.
        let replaced = changed.filter { key in
            let isGenerated = stored.hasGeneratedData(in: title, key: key)
            return (isGenerated ? stored.regenerates(key, of: secret, live: live, renderings: []) : wasGenerated(key))
                || !earlier.contains { $0.hasWritten(key, of: live) }
        }
        let dropped = differing.filter { secret["data"]?[$0] == nil && live.irreplaceableData[$0] != nil && wasGenerated($0) }
        replaceData(of: title, in: (replaced + dropped).map { ".data.\($0)" }, generated: generated.map { ".data.\($0)" })
        guard !dropped.isEmpty else { return }
        addLoss(title, "would lose its generated \(TerminalText.clean(dropped.joined(separator: ", ")))", consent: .overwriteManifestData)
    }

    /// Sends the objects to the API as a dry run, and adds what it would overwrite, re-create or reject.
    /// - Parameters:
    ///   - changingKinds: the kinds whose definitions change first, so that the API can't judge their objects yet.
    ///   - isCertain: false if the API that gets the objects may be another one, so that its rejections are only warnings.
    package mutating func findRejections(
        among objects: [JSONValue], ownership: AddonOwnership, changingKinds: [DefinedKind], isCertain: Bool = true
    ) async {
        let name = ownership.name
        let stored = ownership.entry?.objects
        // The schemas of a stored entry's CRDs aren't loaded.
        let checked = objects.filter { !$0.isDefinition || stored == nil }
        let results = try? await checked.concurrentMap { await Self.dryRun($0, in: ownership.cluster.access) }
        var reasons: [String] = []
        for case (let object, let result?) in zip(checked, results ?? []) {
            let reference = AddonRecord.Reference(object)
            if !result.overwritten.isEmpty {
                warnings.append(
                    "\(name): outside changes to \(reference.title) will be overwritten: \(result.overwritten.joined(separator: ", "))")
            }
            guard let refusal = result.refusal else { continue }
            if reference.isReplaceable, result.needsRecreation {
                warnings.append("\(name): \(reference.title) cannot be changed: it is deleted and re-created")
            } else if isCertain, !result.dependsOnOthers, !changingKinds.contains(where: { $0.defines(object) }) {
                reasons.append("\(reference.title): \(refusal)")
            } else {
                warnings.append("\(name): the API may reject \(reference.title): \(refusal)")
            }
        }
        guard !reasons.isEmpty else { return }
        var error = SlipwayError(rejecting: reasons)
        if ownership.entry?.settings.chart != nil {
            error.hint = error.hint.map { "\($0); Helm accepts some changes that server-side apply rejects: see helmReleases" }
        }
        rejection = error
    }

    /// Returns nil if the API can't tell, for example because the object's namespace is still missing.
    private static func dryRun(_ object: JSONValue, in cluster: any ClusterAccess) async -> ApplyForecast? {
        // Such a hook is always created anew.
        let isNew = ChartHook(object)?.runsToCompletion == true
        let sent = isNew ? object.merging(["metadata": ["name": "slipway-dry-run"]]) : object
        if let forecast = try? await cluster.forecast(applying: sent) { return forecast }
        // A custom kind may still be defined by an operator.
        let reference = AddonRecord.Reference(object)
        let kind = ObjectKind(apiVersion: reference.apiVersion, kind: reference.kind)
        guard !reference.isCustom, let isServed = try? await cluster.names(of: kind, label: Addon.label) != nil, !isServed else {
            return nil
        }
        return ApplyForecast(refusal: "it doesn't serve \(reference.kind) in \(reference.apiVersion)")
    }
}
