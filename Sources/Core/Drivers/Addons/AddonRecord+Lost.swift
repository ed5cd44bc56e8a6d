public import Addons
public import ClusterModel

extension AddonRecord {
    /// Returns the objects that have been deleted from fully installed add-ons, by add-on. Skips kinds that can't be listed.
    public static func lostObjects(of notes: [AddonRecord], in cluster: any ClusterAccess) async throws -> [String: [Reference]] {
        let finished = notes.filter { !$0.digest.isEmpty }
        let kinds = Set(finished.flatMap(\.objects).filter(\.lasts).map(\.objectKind))
        let names = try await kinds.concurrentMap { kind in (kind, try? await cluster.names(of: kind, label: Addon.label)) }
        let there = Dictionary(uniqueKeysWithValues: names).compactMapValues(\.self)
        return finished.reduce(into: [:]) { lost, record in
            let objects = record.objects.filter { $0.lasts && there[$0.objectKind]?.isDisjoint(with: $0.possibleNames) == true }
            if !objects.isEmpty { lost[record.name] = objects }
        }
    }
}

extension AddonRecord.Reference {
    fileprivate var objectKind: ObjectKind { ObjectKind(apiVersion: apiVersion, kind: kind) }

    /// Whether the object is expected to persist. Jobs and pods may be deleted once they finish.
    fileprivate var lasts: Bool { !["Job", "Pod"].contains(kind) }

    /// The kubectl namespace option for this object, with a trailing space.
    var option: String { namespace.isEmpty ? "" : "--namespace \(namespace) " }

    /// The names that the object may be listed under. An empty namespace means `default`, and the API ignores the namespace of
    /// cluster-scoped kinds.
    fileprivate var possibleNames: [String] { [name, "\(namespace.isEmpty ? "default" : namespace)/\(name)"] }
}
