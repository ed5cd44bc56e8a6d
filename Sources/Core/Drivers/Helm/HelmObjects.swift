import Addons
import ClusterModel

/// Parses the revisions of one release. They share most of their text, which is parsed only once.
struct HelmObjects {
    private let renderer: ManifestRenderer
    private let inputs: StoredObjects.Inputs

    init(of release: HelmRelease) {
        var request = RenderRequest(namespace: release.namespace)
        let known = release.state.desired.spec.entries.flatMap { $0.objects?.outline ?? [] }
        request.clusterScopedKinds = DefinedKind.clusterScoped(among: DefinedKind.all(in: known))
        renderer = ManifestRenderer(of: release.name)
        inputs = StoredObjects.Inputs(name: release.name, settings: ManifestSpec.Settings(), source: "", request: request)
    }

    func objects(of content: HelmRelease.Content) async throws -> StoredObjects {
        let texts = [content.manifest ?? ""] + (content.hooks ?? []).compactMap(\.manifest)
        return try await objects(in: texts.joined(separator: "\n---\n"))
    }

    func objects(in text: String) async throws -> StoredObjects {
        StoredObjects(try await renderer.objects(in: text, for: inputs.request), from: inputs)
    }
}

extension StoredObjects {
    var hasVolumes: Bool { outline.contains { $0["kind"] == "PersistentVolumeClaim" || $0["spec"]?["volumeClaimTemplates"] != nil } }

    /// Returns this rendering's version of an object.
    func counterpart(of object: JSONValue) -> JSONValue? { outline.first { AddonRecord.Reference($0) == AddonRecord.Reference(object) } }

    /// Returns the fields in which the objects that aren't hooks differ, each with its object's title.
    func differences(from other: StoredObjects) -> Set<String> {
        let own = lastingObjects
        let others = other.lastingObjects
        let fields = Set(own.keys).union(others.keys).flatMap { key in
            (own[key] ?? [:]).changedPaths(since: others[key] ?? [:]).map { "\(key.title) \($0)" }
        }
        return Set(fields).union(Set(schemas.keys).union(other.schemas.keys).filter { schemas[$0] != other.schemas[$0] })
    }
}
