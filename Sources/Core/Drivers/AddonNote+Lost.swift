public import Addons
public import ClusterModel

extension AddonNote {
    /// Objects that somebody has deleted from finished add-ons, by add-on. Of kinds that cannot be listed nothing is said.
    public static func lostObjects(of notes: [AddonNote], in cluster: any ClusterAccess) async throws -> [String: [Reference]] {
        let finished = notes.filter { !$0.digest.isEmpty }
        let kinds = Set(finished.flatMap(\.objects).filter(\.lasts).map(\.objectKind))
        let names = try await kinds.concurrentMap { kind in (kind, try? await cluster.names(of: kind, label: Addon.label)) }
        let there = Dictionary(uniqueKeysWithValues: names).compactMapValues(\.self)
        return finished.reduce(into: [:]) { lost, note in
            let objects = note.objects.filter { $0.lasts && there[$0.objectKind]?.isDisjoint(with: $0.possibleNames) == true }
            if !objects.isEmpty { lost[note.name] = objects }
        }
    }
}

extension AddonNote.Reference {
    fileprivate var objectKind: ObjectKind { ObjectKind(apiVersion: apiVersion, kind: kind) }

    /// Jobs and pods may go once they have ended.
    fileprivate var lasts: Bool { !["Job", "Pod"].contains(kind) }

    /// What kubectl needs to find it, with a space after it.
    var option: String { namespace.isEmpty ? "" : "--namespace \(namespace) " }

    /// Who names no namespace means `default`. For a kind that has none the API drops whatever is named.
    fileprivate var possibleNames: [String] { [name, "\(namespace.isEmpty ? "default" : namespace)/\(name)"] }
}
