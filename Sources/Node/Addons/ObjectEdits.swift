public import ClusterModel
import Foundation

/// The fields of an add-on's object that were changed, removed or added outside Slipway.
///
/// A live object always differs from its manifest, because the API server adds defaults and normalizes values. Its `managedFields` tell
/// those differences from edits: Slipway owns each field that it applied until another client changes or removes it.
public struct ObjectEdits: Sendable {
    /// Each field with the client that changed it, if that is known. For example `.data.Corefile (kubectl-edit)`.
    public private(set) var fields: [String] = []
    /// The field managers that made the edits.
    public private(set) var managers: Set<String> = []
    private let isBuiltIn: Bool

    /// - Parameter isBuiltIn: false for a user's manifest, whose controllers may change any field on purpose.
    public init(of live: JSONValue, manifest: JSONValue, isBuiltIn: Bool) {
        self.isBuiltIn = isBuiltIn
        let owners = (live["metadata"]?["managedFields"]?.elements ?? []).map(Owner.init)
        for key in ["labels", "annotations"] {
            let owners = owners.descending(to: "f:metadata").descending(to: "f:\(key)")
            // Compare only the manifest's own labels and annotations, because users and controllers may add others.
            for (name, value) in (manifest["metadata"]?[key]?.members ?? [:]).sorted(by: { $0.key < $1.key }) {
                compare(value, live["metadata"]?[key]?[name], at: ".metadata.\(key).\(name)", owners.descending(to: "f:\(name)"))
            }
        }
        // The controller manager writes the rules of an aggregated role.
        let ignored = ["apiVersion", "kind", "metadata", "status"] + (manifest["aggregationRule"] == nil ? [] : ["rules"])
        compareMembers(manifest, live, at: "", owners, except: ignored)
    }

    private mutating func compare(_ wanted: JSONValue?, _ live: JSONValue?, at path: String, _ owners: [Owner]) {
        guard wanted != live else { return }
        guard let wanted, wanted != .null else {
            // Other clients add defaults and injected values. `kubectl rollout restart` adds an annotation.
            let editors = owners.filter(\.addsByHand)
            if live != nil, !editors.isEmpty, !path.contains(".metadata.annotations") { record(path, by: editors) }
            return
        }
        if owners.contains(where: \.isSlipway), live == nil || owners.areLeaves { return }
        switch (wanted, live) {
        case (.object, .object(let members)?): compareMembers(wanted, .object(members), at: path, owners)
        case (.array(let wanted), .array(let live)?): compareItems(wanted, live, at: path, owners)
        // The API server and controllers drop empty values.
        case (_, nil) where wanted.isZeroValue: break
        default: recordChange(path, owners)
        }
    }

    private mutating func compareMembers(_ wanted: JSONValue, _ live: JSONValue, at path: String, _ owners: [Owner], except: [String] = [])
    {
        for key in Set(wanted.members.keys).union(live.members.keys).subtracting(except).sorted() {
            compare(wanted[key], live[key], at: "\(path).\(key)", owners.descending(to: "f:\(key)"))
        }
    }

    private mutating func compareItems(_ wanted: [JSONValue], _ live: [JSONValue], at path: String, _ owners: [Owner]) {
        let keys = Set(owners.flatMap(\.fields.members.keys)).sorted().compactMap(ItemKey.init)
        guard let names = keys.first?.values.keys.sorted() else {
            guard wanted.count == live.count else { return recordChange(path, owners) }
            for index in wanted.indices { compare(wanted[index], live[index], at: "\(path)[\(index)]", owners) }
            return
        }
        func identity(_ item: JSONValue) -> [String: JSONValue] {
            // A port's protocol is part of its key, and has a default.
            names.reduce(into: [:]) { $0[$1] = item[$1] ?? ($1 == "protocol" ? .string("TCP") : nil) }
        }
        var seen: Set<[String: JSONValue]> = []
        for item in wanted + live where seen.insert(identity(item)).inserted {
            let own = identity(item)
            let label = names.compactMap { own[$0]?.text ?? own[$0]?.number.map(String.init) }.joined(separator: "/")
            compare(
                wanted.first { identity($0) == own }, live.first { identity($0) == own }, at: "\(path)[\(label)]",
                keys.first { $0.values == own }.map { owners.descending(to: $0.text) } ?? [])
        }
    }

    private mutating func recordChange(_ path: String, _ owners: [Owner]) {
        let others = owners.filter { !$0.isSlipway }
        // Autoscalers set replicas, and webhooks inject their own CA.
        let controllersMayChange = !isBuiltIn || path == ".spec.replicas" || path.hasSuffix(".caBundle")
        if controllersMayChange, !others.isEmpty, !others.contains(where: \.isKubectl) { return }
        record(path, by: others)
    }

    private mutating func record(_ path: String, by owners: [Owner]) {
        let names = Set(owners.map(\.manager))
        managers.formUnion(names)
        fields.append(TerminalText.clean(names.isEmpty ? path : "\(path) (\(names.sorted().joined(separator: ", ")))"))
    }
}

/// One entry of `managedFields`, narrowed to the field that is being compared.
private struct Owner {
    let manager: String
    let isSubresource: Bool
    var fields: JSONValue

    init(_ entry: JSONValue) {
        manager = entry["manager"]?.text ?? ""
        isSubresource = entry["subresource"] != nil
        fields = entry["fieldsV1"] ?? [:]
    }

    var isSlipway: Bool { manager == "slipway" }
    var isKubectl: Bool { manager.hasPrefix("kubectl") }
    /// `kubectl create` also owns an object's defaults. A manifest without replicas leaves them to `kubectl scale`.
    var addsByHand: Bool { isKubectl && manager != "kubectl-create" && !isSubresource }
}

extension [Owner] {
    /// Whether the value is owned as a whole, such as a scalar or an atomic list.
    fileprivate var areLeaves: Bool { allSatisfy { $0.fields.members.isEmpty } }

    /// Returns the owners of a member or item.
    fileprivate func descending(to key: String) -> [Owner] {
        guard !areLeaves else { return self }
        return compactMap { owner in
            guard let fields = owner.fields[key] else { return nil }
            var owner = owner
            owner.fields = fields
            return owner
        }
    }
}

/// The key of a list's item in `managedFields`, such as `k:{"name":"coredns"}`.
private struct ItemKey {
    let text: String
    let values: [String: JSONValue]

    init?(_ text: String) {
        guard text.hasPrefix("k:"), let key = try? JSONDecoder().decode(JSONValue.self, from: Data(text.dropFirst(2).utf8)) else {
            return nil
        }
        self.text = text
        values = key.members
    }
}

extension JSONValue {
    fileprivate var isZeroValue: Bool {
        switch self {
        case .object(let members): members.values.allSatisfy(\.isZeroValue)
        default: [.null, .bool(false), .int(0), .string(""), .array([])].contains(self)
        }
    }
}
