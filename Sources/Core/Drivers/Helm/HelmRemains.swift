import Addons
import ClusterModel

/// What Helm would leave of a release's earlier objects, even with the right base.
struct HelmRemains {
    /// The objects of a failed installation to delete. The next one has no base, and so removes nothing from the objects that it finds.
    var outdated: [JSONValue] = []
    /// Merge patches for those of them that may hold data or be in use, and for removed fields that Helm can't name, such as `stringData`.
    private(set) var patches: [(object: JSONValue, patch: JSONValue)] = []

    init() {}

    init(of base: HelmBase, in new: StoredObjects, isInstall: Bool) {
        let wanted = new.lastingObjects
        for old in base.objects.outline {
            let reference = AddonRecord.Reference(old)
            guard let kept = wanted[reference.identity] else {
                if isInstall { outdated.append(old) }
                continue
            }
            // Other managers have keys in these mappings, so a patch must not remove them as a whole.
            let target = kept.merging(["metadata": ["labels": [:], "annotations": [:]]])
            if reference.kind == "Secret", !reference.isCustom {
                let lost = (old["data"]?.members ?? [:]).filter { kept["data"]?[$0.key] == nil }.mapValues { _ in JSONValue.null }
                let metadata = target["metadata"]?.mergePatch(since: old["metadata"] ?? [:]) ?? [:]
                if !lost.isEmpty || isInstall { patches.append((old, ["metadata": isInstall ? metadata : [:], "data": .object(lost)])) }
            } else if reference.kind == "HorizontalPodAutoscaler", old["apiVersion"] != kept["apiVersion"], !isInstall {
                // Helm patches it in the new version, which can't name the fields that only the old one has.
                let lost = (old["spec"]?.members ?? [:]).filter { kept["spec"]?[$0.key] == nil }.mapValues { _ in JSONValue.null }
                patches.append((old, ["spec": .object(lost)]))
            } else if isInstall, reference.holdsData || reference.isCustom || base.takenOver.contains(reference.identity) {
                if !old.isDefinition, kept != old { patches.append((old, target.mergePatch(since: old))) }
            } else if isInstall, !kept.removedPaths(since: old).isEmpty {
                outdated.append(old)
            }
        }
    }
}
