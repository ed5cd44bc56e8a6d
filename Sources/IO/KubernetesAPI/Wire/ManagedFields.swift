import ClusterModel
import Foundation

/// Who has set which fields of an object, as its `metadata.managedFields` say.
enum ManagedFields {
    /// The name that `kubectl apply` has without `--server-side`.
    static let kubectl = "kubectl-client-side-apply"

    /// The entries, with all that `kubectl apply` has set given to another manager. Nil when there is nothing to give.
    static func handedOver(_ entries: [JSONValue], to manager: String) -> [JSONValue]? {
        func isKubectl(_ entry: JSONValue) -> Bool {
            entry["manager"]?.text == kubectl && entry["operation"] == "Update" && entry["subresource"] == nil
        }
        func isOurs(_ entry: JSONValue) -> Bool {
            entry["manager"]?.text == manager && entry["operation"] == "Apply" && entry["subresource"] == nil
        }
        guard let newest = entries.first(where: isKubectl) else { return nil }
        var own = (entries.first(where: isOurs) ?? newest).members
        // Fields of another version of the API have other names.
        let theirs = entries.first { isKubectl($0) && $0["apiVersion"] == own["apiVersion"] }
        own["manager"] = .string(manager)
        own["operation"] = "Apply"
        own["fieldsV1"] = union(own["fieldsV1"], theirs?["fieldsV1"])
        return [.object(own)] + entries.filter { !isKubectl($0) && !isOurs($0) }
    }

    /// Fields that `kubectl apply` was told to set and `object` leaves out, as `.data.b`: they go when all that it has set becomes Slipway's.
    static func leaving(_ there: JSONValue, without object: JSONValue) -> [String] {
        let annotation = there["metadata"]?["annotations"]?["kubectl.kubernetes.io/last-applied-configuration"]?.text
        guard handedOver(there["metadata"]?["managedFields"]?.elements ?? [], to: "") != nil, let annotation,
            var applied = (try? JSONDecoder().decode(JSONValue.self, from: Data(annotation.utf8)))?.members
        else { return [] }
        // The rest is the API's own.
        applied["status"] = nil
        applied["metadata"] = .object((applied["metadata"]?.members ?? [:]).filter { ["labels", "annotations"].contains($0.key) })
        return lacking(.object(applied), in: object, at: "")
    }

    private static func lacking(_ applied: JSONValue, in object: JSONValue, at path: String) -> [String] {
        let fields = applied.members.sorted { $0.key < $1.key }.map { (".\($0.key)", $0.value, object[$0.key]) }
        let items = applied.elements.compactMap { item -> (String, JSONValue, JSONValue?)? in
            guard let name = item["name"]?.text else { return nil }
            return ("[\(name)]", item, object.elements.first { $0["name"]?.text == name })
        }
        return (fields + items).flatMap { step, value, own -> [String] in
            guard value != .null, value != .object([:]) else { return [] }
            return own.map { lacking(value, in: $0, at: path + step) } ?? [path + step]
        }
    }

    /// A field that is only a part of the way to others has no `.` in it, and one that has nothing below it is empty.
    private static func union(_ left: JSONValue?, _ right: JSONValue?) -> JSONValue? {
        guard let left, let right else { return left ?? right }
        if left == right { return left }
        var fields = left.members.merging(right.members) { union($0, $1) ?? $1 }
        if left.members.isEmpty || right.members.isEmpty { fields["."] = .object([:]) }
        return .object(fields)
    }
}
