import ClusterModel
import Foundation

/// Helpers for `metadata.managedFields`, which records the manager of each field.
enum ManagedFields {
    /// The manager name of `kubectl apply` without `--server-side`.
    static let kubectl = "kubectl-client-side-apply"

    /// Returns the entries with kubectl's fields transferred to `manager`, or nil if kubectl owns none.
    static func handedOver(_ entries: [JSONValue], to manager: String) -> [JSONValue]? {
        func isKubectl(_ entry: JSONValue) -> Bool {
            entry["manager"]?.text == kubectl && entry["operation"] == "Update" && entry["subresource"] == nil
        }
        func isOurs(_ entry: JSONValue) -> Bool {
            entry["manager"]?.text == manager && entry["operation"] == "Apply" && entry["subresource"] == nil
        }
        guard let newest = entries.first(where: isKubectl) else { return nil }
        var own = (entries.first(where: isOurs) ?? newest).members
        // Field names differ between API versions.
        let theirs = entries.first { isKubectl($0) && $0["apiVersion"] == own["apiVersion"] }
        own["manager"] = .string(manager)
        own["operation"] = "Apply"
        own["fieldsV1"] = union(own["fieldsV1"], theirs?["fieldsV1"])
        return [.object(own)] + entries.filter { !isKubectl($0) && !isOurs($0) }
    }

    /// Returns the entries with the fields of `editors`, apart from metadata, transferred to `manager`. Returns nil if they own none.
    static func handedOver(_ entries: [JSONValue], from editors: Set<String>, to manager: String) -> [JSONValue]? {
        var rest = entries
        let ours = rest.firstIndex { $0["manager"]?.text == manager && $0["operation"] == "Apply" && $0["subresource"] == nil }
        var own = ours.map { rest.remove(at: $0).members }
        var kept: [JSONValue] = []
        for entry in rest {
            var fields = entry["fieldsV1"]?.members ?? [:]
            let metadata = fields.removeValue(forKey: "f:metadata")
            // Field names differ between API versions.
            guard editors.contains(entry["manager"]?.text ?? ""), entry["subresource"] == nil, !fields.isEmpty,
                own == nil || own?["apiVersion"] == entry["apiVersion"]
            else {
                kept.append(entry)
                continue
            }
            var merged = own ?? entry.merging(["manager": .string(manager), "operation": "Apply"]).members
            merged["fieldsV1"] = union(own?["fieldsV1"], .object(fields))
            own = merged
            if let metadata { kept.append(.object(entry.members.merging(["fieldsV1": ["f:metadata": metadata]]) { $1 })) }
        }
        return kept == rest ? nil : own.map { [.object($0)] + kept }
    }

    /// Returns the fields, such as `.data.b`, that `kubectl apply` set and `object` omits. They are removed once Slipway owns them.
    static func leaving(_ there: JSONValue, without object: JSONValue) -> [String] {
        let annotation = there["metadata"]?["annotations"]?["kubectl.kubernetes.io/last-applied-configuration"]?.text
        guard handedOver(there["metadata"]?["managedFields"]?.elements ?? [], to: "") != nil, let annotation,
            var applied = (try? JSONDecoder().decode(JSONValue.self, from: Data(annotation.utf8)))?.members
        else { return [] }
        // The API server manages the status and the remaining metadata.
        applied["status"] = nil
        applied["metadata"] = .object((applied["metadata"]?.members ?? [:]).filter { ["labels", "annotations"].contains($0.key) })
        return missingFields(.object(applied), in: object, at: "")
    }

    private static func missingFields(_ applied: JSONValue, in object: JSONValue, at path: String) -> [String] {
        let fields = applied.members.sorted { $0.key < $1.key }.map { (".\($0.key)", $0.value, object[$0.key]) }
        let items = applied.elements.compactMap { item -> (String, JSONValue, JSONValue?)? in
            guard let name = item["name"]?.text else { return nil }
            return ("[\(name)]", item, object.elements.first { $0["name"]?.text == name })
        }
        return (fields + items).flatMap { step, value, own -> [String] in
            guard value != .null, value != .object([:]) else { return [] }
            return own.map { missingFields(value, in: $0, at: path + step) } ?? [path + step]
        }
    }

    /// Merges two field sets. A leaf is an empty object, and a field with children is itself owned only if it has a `.` key.
    private static func union(_ left: JSONValue?, _ right: JSONValue?) -> JSONValue? {
        guard let left, let right else { return left ?? right }
        if left == right { return left }
        var fields = left.members.merging(right.members) { union($0, $1) ?? $1 }
        if left.members.isEmpty || right.members.isEmpty { fields["."] = .object([:]) }
        return .object(fields)
    }
}
