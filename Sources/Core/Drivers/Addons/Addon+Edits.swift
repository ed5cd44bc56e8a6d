public import Addons
import Bootstrap
public import ClusterModel

extension Addon {
    /// Returns the objects that were edited outside Slipway, by add-on.
    /// - Parameter installed: The digests of the add-ons to check. One whose spec has changed is skipped, because it differs anyway.
    public static func editedObjects(
        of installed: [String: String], state: ClusterState, in cluster: any ClusterAccess
    ) async throws -> [String: [ClusterObservation.EditedObject]] {
        let addons = state.desired.spec.wantedAddons.filter { installed[$0.name] != nil }
        guard !addons.isEmpty else { return [:] }
        let planned = try AddonInput(state.desired, for: state.heldVersion)
        let applied = try AddonInput(state.desired, of: state, for: state.heldVersion)
        let found = try await addons.concurrentMap { addon -> (String, [ClusterObservation.EditedObject]) in
            let digest = try addon.storedDigest(applied) ?? ClusterManifests.digest(of: addon.objects(planned))
            guard installed[addon.name] == digest else { return (addon.name, []) }
            let edits = try await addon.edits(to: try addon.outline(applied), spec: state.desired.spec) { try await cluster.get($0) }
            return (addon.name, edits.map { .init(title: $0.reference.title, fields: $0.edits.fields) })
        }
        return Dictionary(found.filter { !$0.1.isEmpty }) { first, _ in first }
    }

    /// Returns those of the add-on's objects whose live version was edited.
    func edits(
        to objects: [JSONValue], spec: ClusterSpec, live: @escaping @Sendable (JSONValue) async throws -> JSONValue?
    ) async throws -> [(reference: AddonRecord.Reference, edits: ObjectEdits)] {
        let isBuiltIn = spec.manifests?.contains { $0.name == name } != true
        // Tasks end, and a volume that was enlarged can't be reset. An operator's definitions take seconds to read.
        let skipped = ["Job", "Pod", "PersistentVolume", "PersistentVolumeClaim"] + (isBuiltIn ? [] : ["CustomResourceDefinition"])
        let lasting = objects.filter { ChartHook($0) == nil && !skipped.contains($0["kind"]?.text ?? "") }
        return try await lasting.concurrentMap { object -> (reference: AddonRecord.Reference, edits: ObjectEdits)? in
            guard let there = try await live(object) else { return nil }
            let edits = ObjectEdits(of: there, manifest: object, isBuiltIn: isBuiltIn)
            return edits.fields.isEmpty ? nil : (AddonRecord.Reference(object), edits)
        }.compactMap { $0 }
    }
}
