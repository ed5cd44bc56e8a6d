import Addons
package import ClusterModel

/// Decides whether a release may take over objects that exist already.
struct HelmHandover {
    private(set) var takesObjects = false
    /// Whether `manifests` had installed the chart, as opposed to having left some of its data behind.
    private(set) var isMove = false
    /// What `manifests` had installed, if the secrets still have that.
    private(set) var rendering: StoredObjects?
    private(set) var refusal: SlipwayError?

    /// - Parameters:
    ///   - existing: the live objects that the release's last revision doesn't have.
    ///   - new: the objects that Helm would install.
    init(of existing: [JSONValue], to release: HelmRelease, as new: StoredObjects, renderings: () async throws -> [StoredObjects])
        async throws
    {
        let spec = release.state.desired.spec
        var foreign: [String] = []
        var former: String?
        for object in existing {
            let reference = AddonRecord.Reference(object)
            let annotations = object["metadata"]?["annotations"]
            let isFormer = object.addon.map(spec.refuses(addon:)) == true
            if object.helmRelease != release.id {
                guard object.helmRelease == nil, isFormer || object.addon == nil && annotations?[AddonOwnership.createdForAnnotation] != nil
                else {
                    foreign.append(reference.title + ((object.helmRelease ?? object.addon).map { " (of \($0))" } ?? ""))
                    continue
                }
                takesObjects = true
            }
            if isFormer, !reference.holdsData, !reference.isCustom, annotations?[Addon.keepAnnotation] == nil { former = object.addon }
        }
        guard foreign.isEmpty else {
            refusal = SlipwayError(
                .refused, doing: "checking who owns its objects",
                cause: "the cluster has these objects already: \(TerminalText.listed(foreign, atMost: 10))",
                hint:
                    "give the release another name; or to hand an object over, label it app.kubernetes.io/managed-by=Helm, and annotate it "
                    + "meta.helm.sh/release-name=\(release.name) meta.helm.sh/release-namespace=\(release.namespace)")
            return
        }
        guard let former, let entry = release.entry else { return }
        isMove = true
        let candidates = try await renderings().filter { $0.inputs.name == former }
        let problems = candidates.map { Self.problem(moving: $0, to: entry, as: new) }
        rendering = zip(candidates, problems).first { $0.1 == nil }?.0
        guard rendering == nil, let problem = problems.compactMap(\.self).first else { return }
        refusal = SlipwayError(
            .refused, doing: "taking over the objects of \(former)", cause: problem,
            hint: "move the entry to helmReleases as it is, and change it afterwards")
    }

    /// Helm has no earlier revision to compare with, and so neither runs the hooks of an upgrade nor removes a field.
    private static func problem(moving old: StoredObjects, to entry: ManifestSpec, as new: StoredObjects) -> String? {
        let before = old.inputs.settings
        let after = entry.settings
        if before.chart != nil {
            guard (before.namespace ?? "default", old.inputs.request.release) == (entry.chartNamespace, entry.releaseName) else {
                return "the release's name or namespace changes too"
            }
            guard before.version == after.version, old.inputs.source == entry.objects?.inputs.source else { return "the chart changes too" }
        }
        let wanted = new.lastingObjects
        let removed = old.lastingObjects.flatMap { identity, object in
            (wanted[identity]?.removedPaths(since: object) ?? []).map { "\(object.objectTitle) \($0)" }
        }
        return removed.isEmpty ? nil : "Helm wouldn't remove \(TerminalText.clean(TerminalText.listed(removed.sorted(), atMost: 5)))"
    }
}

extension JSONValue {
    /// The `NAMESPACE/NAME` of the Helm release that a live object belongs to.
    package var helmRelease: String? {
        let annotations = self["metadata"]?["annotations"]
        guard let name = annotations?["meta.helm.sh/release-name"]?.text else { return nil }
        return "\(annotations?["meta.helm.sh/release-namespace"]?.text ?? "")/\(name)"
    }
}
