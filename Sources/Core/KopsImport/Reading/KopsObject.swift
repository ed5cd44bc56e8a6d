import ClusterModel

/// One input document, split into its fields.
struct KopsObject {
    enum Kind: String {
        case cluster = "Cluster"
        case group = "InstanceGroup"
        case sshKey = "SSHCredential"
        /// Any other object. It has a single field, and is imported or dropped as a whole.
        case other
    }

    enum Role {
        case controlPlane, node, bastion

        init?(_ name: String) {
            switch name.lowercased() {
            case "master", "controlplane", "control-plane": self = .controlPlane
            case "node": self = .node
            case "bastion": self = .bastion
            default: return nil
            }
        }
    }

    let value: JSONValue
    let kind: Kind
    let name: String
    /// The kind and name, for example `InstanceGroup/nodes`.
    let title: String
    /// The kops API version; nil for objects of other APIs.
    let version: String?
    let root: KopsValue

    /// - Parameter number: The object's unique index in the input.
    init(_ value: JSONValue, number: Int) {
        let api = (value["apiVersion"]?.text ?? "").split(separator: "/").map { String($0) }
        let version: String? = api.count == 2 && ["kops", "kops.k8s.io"].contains(api[0]) ? api[1] : nil
        let kindName = value["kind"]?.text ?? "object"
        let kind: Kind = version == nil ? .other : Kind(rawValue: kindName) ?? .other
        let name = value["metadata"]?["name"]?.text ?? ""
        let leaves: [Leaf] = kind == .other ? [Leaf(path: [], value: value)] : Self.leaves(of: value, at: [])
        var fields: [KopsField] = []
        for leaf in leaves {
            let path = version == "v1alpha3" ? MovedFields.inV1alpha2(leaf.path) : leaf.path
            let id = KopsField.ID(object: number, place: fields.count)
            fields.append(KopsField(id: id, path: path, written: Self.text(of: leaf.path), value: leaf.value))
        }
        self.value = value
        self.kind = kind
        self.name = name
        self.version = version
        title = TerminalText.clean(name.isEmpty ? kindName : "\(kindName)/\(name)")
        root = KopsValue(path: [], fields: fields)
    }

    var spec: KopsValue { root["spec"] }

    /// An instance group's role; nil if Slipway doesn't support it.
    var role: Role? { Role(spec["role"].text ?? "") }

    /// Returns a path as this object's API version would write it.
    func written(_ path: [String]) -> String { Self.text(of: version == "v1alpha3" ? MovedFields.inV1alpha3(path) : path) }

    private struct Leaf {
        let path: [String]
        let value: JSONValue
    }

    private static func leaves(of value: JSONValue, at path: [String]) -> [Leaf] {
        var found: [Leaf] = []
        for (key, member) in value.members.sorted(by: { $0.key < $1.key }) { found += leaves(of: member, at: path + [key]) }
        for (index, element) in value.elements.enumerated() { found += leaves(of: element, at: path + ["[\(index)]"]) }
        return found.isEmpty ? [Leaf(path: path, value: value)] : found
    }

    private static func text(of path: [String]) -> String {
        var text = ""
        for key in path {
            if key.hasPrefix("[") {
                text += key
            } else if key.contains(".") {
                text += "[\(key)]"
            } else {
                text += text.isEmpty ? key : ".\(key)"
            }
        }
        return TerminalText.clean(text)
    }
}
