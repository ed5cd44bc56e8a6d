import Addons
import ClusterModel
package import Planning

extension ObjectForecast {
    /// Creates the forecast for uninstalling a release.
    package init(uninstalling release: HelmRelease, consents: Consents) async throws {
        self.init(spec: release.state.desired.spec, consents: consents)
        try await addUninstall(of: release)
    }

    /// - Returns: the release's live objects, or nil if it has no revision.
    @discardableResult
    mutating func addUninstall(of release: HelmRelease) async throws -> HelmBase? {
        let history = try await release.history()
        guard let newest = history.last else { return nil }
        let content = try await release.content(of: newest)
        var base = try await HelmBase(of: release, history: history, parser: HelmObjects(of: release))
        try await base.rebuild(from: release)
        let all = base.objects.outline
        objects = [("pre-delete", "before"), ("post-delete", "after")].flatMap { event, moment in
            (content.hooks ?? []).filter { $0.events?.contains(event) == true }.map {
                ObjectChange("\($0.kind ?? "") \(release.namespace)/\($0.name ?? "")", .hook, detail: "\(moment) uninstalling")
            }
        }
        try await addDeletions(of: all, from: release, isUninstall: true, keepsVolumes: false)
        let wanted = Set((release.state.desired.spec.manifests ?? []).flatMap(Manifests.outline).map { AddonRecord.Reference($0).identity })
        guard let shared = all.first(where: { wanted.contains(AddonRecord.Reference($0).identity) }) else { return base }
        rejection = SlipwayError(
            .refused, doing: "uninstalling the Helm release", cause: "that would delete \(shared.objectTitle), which manifests has too",
            hint: "first let go of the release: apply its entry with managed: false")
        return base
    }

    /// Adds the objects that Helm deletes.
    /// - Parameter keepsVolumes: whether the release stays with data that a deleted password may protect.
    mutating func addDeletions(of objects: [JSONValue], from release: HelmRelease, isUninstall: Bool, keepsVolumes: Bool) async throws {
        let lives = try await objects.concurrentMap { try await release.cluster.get($0) }
        var kept = [String]()
        var owners = Set<JSONValue>()
        var otherManagers = false
        for case (let object, let live?) in zip(objects, lives) {
            let reference = AddonRecord.Reference(live)
            let title = live.objectTitle
            // An upgrade reads the annotation from the cluster, and an uninstall from the revision.
            guard (isUninstall ? object : live)["metadata"]?["annotations"]?["helm.sh/resource-policy"] != "keep" else {
                kept.append(title)
                continue
            }
            let hasPassword = reference.kind == "Secret" && !live.irreplaceableData.isEmpty
            deletes.append(DeletedObject(title, holdsData: reference.holdsData || hasPassword))
            deletedByHelm.append(live)
            if reference.holdsData { addLoss(title, "would be deleted with its data", consent: .deleteManifestData) }
            if hasPassword, keepsVolumes {
                addLoss(title, "would be deleted, although the release's volumes may need its passwords", consent: .deleteManifestData)
            }
            if let uid = live["metadata"]?["uid"] { owners.insert(uid) }
            otherManagers = otherManagers || live["metadata"]?["annotations"]?["argocd.argoproj.io/tracking-id"] != nil
        }
        // Kubernetes deletes claims together with their owner, such as an operator's database.
        for claim in owners.isEmpty ? [] : try await release.cluster.metadata(at: "/api/v1/persistentvolumeclaims") {
            guard claim["ownerReferences"]?.elements.contains(where: { $0["uid"].map(owners.contains) == true }) == true else { continue }
            let title = JSONValue.object(["kind": "PersistentVolumeClaim", "metadata": claim]).objectTitle
            deletes.append(DeletedObject(title, holdsData: true))
            addLoss(title, "would be deleted with its owner and its data", consent: .deleteManifestData)
        }
        if !kept.isEmpty { warnings.append("\(release.id): these stay, as the chart asks: \(kept.joined(separator: ", "))") }
        if otherManagers, isUninstall {
            warnings.append("\(release.id): Argo CD manages its objects too; to leave them to it, keep the entry with managed: false")
        }
    }
}
