/// A PersistentVolume that is a path on one node, and that Slipway can assign to the node that its host becomes next.
public struct HostVolume: Sendable, Equatable {
    public static let listPath = "/api/v1/persistentvolumes"

    /// The annotation with which the user accepts a volume that has no data.
    public static let consentAnnotation = "slipway.dev/accept-empty"

    /// The label with which the user names the address of the host that they have copied a volume's folder to.
    public static let destinationLabel = "slipway.dev/copied-to"
    public static let copiedListPath = "\(listPath)?labelSelector=\(destinationLabel)"

    /// The name of the link that marks a folder as an old or partial copy of a volume. Only a move of that volume overwrites such a folder.
    public static let outdatedMark = ".slipway-outdated"

    /// Where a volume's data is.
    public struct Folder: Codable, Sendable, Equatable {
        /// The name of the PersistentVolume.
        public var volume: String
        /// The `NAMESPACE/NAME` of its claim, or nil if it has none.
        public var claim: String?
        public var path: String
        public var node: String
        /// The value of its `destinationLabel`.
        public var destination: String?

        public init(volume: String, claim: String?, path: String, node: String) {
            self.volume = volume
            self.claim = claim
            self.path = path
            self.node = node
        }
    }

    /// Where local-path-provisioner records the node.
    private static let nodeAnnotation = "local.path.provisioner/selected-node"

    public let name: String
    public let uid: String
    /// The node that the volume's affinity names. A node's labels don't count, because its kubelet can change them.
    public let node: String
    /// The object without its status and the metadata that the API assigns.
    private let object: JSONValue

    /// Returns nil for any other volume. That includes those of other provisioners, which keep their own records of nodes.
    public init?(_ volume: JSONValue) {
        guard let metadata = volume["metadata"], let name = metadata["name"]?.text, let uid = metadata["uid"]?.text,
            let spec = volume["spec"], spec["hostPath"] != nil || spec["local"] != nil
        else { return nil }
        let provisioner = metadata["annotations"]?["pv.kubernetes.io/provisioned-by"]?.text
        guard provisioner == nil || provisioner == "rancher.io/local-path" || metadata["annotations"]?[Self.nodeAnnotation] != nil,
            let term = spec["nodeAffinity"]?["required"]?["nodeSelectorTerms"]?.elements.first,
            let node = term["matchExpressions"]?.elements.first?["values"]?.elements.first?.text,
            spec["nodeAffinity"] == Self.affinity(to: node)
        else { return nil }
        self.name = name
        self.uid = uid
        self.node = node
        let kept = metadata.members.filter { ["name", "labels", "annotations", "finalizers", "ownerReferences"].contains($0.key) }
        object = ["apiVersion": "v1", "kind": "PersistentVolume", "metadata": .object(kept), "spec": spec]
    }

    /// The object with its uid, so that a request can't affect a later volume of the same name.
    public var original: JSONValue { object.merging(["metadata": ["uid": .string(uid)]]) }

    private var source: JSONValue? { object["spec"]?["hostPath"] ?? object["spec"]?["local"] }
    private var annotations: [String: JSONValue] { object["metadata"]?["annotations"]?.members ?? [:] }

    public var folder: Folder {
        let claim = object["spec"]?["claimRef"].map { "\($0["namespace"]?.text ?? "")/\($0["name"]?.text ?? "")" }
        var folder = Folder(volume: name, claim: claim, path: source?["path"]?.text ?? "", node: node)
        folder.destination = object["metadata"]?["labels"]?[Self.destinationLabel]?.text
        return folder
    }

    /// The status of a claim that is bound to the volume. Kubernetes copies the capacity only when it changes the phase itself.
    public var claimStatus: JSONValue {
        let shared = (object["spec"]?.members ?? [:]).filter { ["capacity", "accessModes"].contains($0.key) }
        return JSONValue.object(shared).merging(["phase": "Bound"])
    }

    public var acceptsEmpty: Bool { annotations[Self.consentAnnotation] == "true" }

    /// The mode with which to create the volume's folder, or nil if it is a file or a device. The provisioner lets any pod's user write.
    public var folderMode: String? {
        guard object["spec"]?["volumeMode"] != "Block", ["", "Directory", "DirectoryOrCreate"].contains(source?["type"]?.text ?? "") else {
            return nil
        }
        return annotations["pv.kubernetes.io/provisioned-by"] == nil ? "755" : "777"
    }

    /// Returns an object with the same name, path and claim on another node. The user's consent and destination count only once.
    public func copy(on node: String) -> JSONValue {
        var kept = annotations.filter { $0.key != Self.consentAnnotation }
        if kept[Self.nodeAnnotation] != nil { kept[Self.nodeAnnotation] = .string(node) }
        var metadata = object["metadata"]?.members ?? [:]
        metadata["annotations"] = kept.isEmpty ? nil : .object(kept)
        let labels = (metadata["labels"]?.members ?? [:]).filter { $0.key != Self.destinationLabel }
        metadata["labels"] = labels.isEmpty ? nil : .object(labels)
        var copy = object.merging(["spec": ["nodeAffinity": Self.affinity(to: node)]]).members
        copy["metadata"] = .object(metadata)
        return .object(copy)
    }

    private static func affinity(to node: String) -> JSONValue {
        let expression: JSONValue = ["key": "kubernetes.io/hostname", "operator": "In", "values": [.string(node)]]
        return ["required": ["nodeSelectorTerms": [["matchExpressions": [expression]]]]]
    }
}

extension ClusterState {
    /// Returns the address that a volume's label names. A copy doesn't count while the original may be in use, or its host is listed again.
    public func destination(of folder: HostVolume.Folder) -> String? {
        guard let destination = folder.destination, machines[folder.node] == nil else { return nil }
        guard let former = formerHosts?.first(where: { $0.machine.name == folder.node })?.machine, let address = former.host?.address,
            let line = desired.spec.listedHosts[address]
        else { return destination }
        return former.hasKey(of: line) ? nil : destination
    }
}

extension MachineEntry {
    /// The host key that identifies the machine's existing host, or nil if it has none. Every login makes the host prove it.
    public var hostIdentity: String? { definition.host.flatMap { $0.hostKey ?? self.hostKeyFingerprint } }

    /// Returns whether a host's entry in the spec accepts the key of this machine's host. A reinstalled host has another key.
    public func hasKey(of line: HostSpec) -> Bool { hostIdentity != nil && (line.hostKey == nil || line.hostKey == hostIdentity) }
}
