import ClusterModel

/// The fields of a core/v1 `PersistentVolume` that determine which nodes can use it.
struct VolumeObject: WatchedObject {
    struct Spec: Decodable, Sendable {
        struct Claim: Decodable, Sendable {
            var namespace: String?
            var name: String?
        }
        struct Affinity: Decodable, Sendable { var required: Selector? }
        struct Path: Decodable, Sendable {}

        var claimRef: Claim?
        var hostPath: Path?
        var local: Path?
        var nodeAffinity: Affinity?
        var persistentVolumeReclaimPolicy: String?
    }

    /// A selector that matches a node if all requirements of any one term match.
    struct Selector: Decodable, Sendable { var nodeSelectorTerms: [Term] }
    struct Term: Decodable, Hashable, Sendable {
        var matchExpressions: [Expression]?
        /// Kubernetes supports only `metadata.name` here.
        var matchFields: [Expression]?
    }
    struct Expression: Decodable, Hashable, Sendable {
        var key: String
        var `operator`: String
        var values: [String]?
    }

    struct Status: Decodable, Sendable { var phase: String? }

    var metadata: ObjectMetadata
    var spec: Spec
    var status: Status?
    private let hostFolder: HostVolume.Folder?

    private enum CodingKeys: CodingKey { case metadata, spec, status }

    init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        metadata = try container.decode(ObjectMetadata.self, forKey: .metadata)
        spec = try container.decode(Spec.self, forKey: .spec)
        status = try container.decodeIfPresent(Status.self, forKey: .status)
        // Decoding a whole object is slow, and a cloud's volumes never qualify.
        hostFolder = (spec.hostPath ?? spec.local) == nil ? nil : HostVolume(try JSONValue(from: decoder))?.folder
    }
}

extension VolumeObject {
    /// Returns nil if the volume is unclaimed or reachable from every node.
    func bound(in reach: inout VolumeReach) -> BoundVolume? {
        // A released volume still names its claim. Its data matters only if the owner chose to retain it.
        guard status?.phase != "Released" || spec.persistentVolumeReclaimPolicy == "Retain", let claim = spec.claimRef,
            let terms = spec.nodeAffinity?.required?.nodeSelectorTerms
        else { return nil }
        var volume = BoundVolume(
            namespace: claim.namespace ?? "", claim: claim.name ?? "", nodes: reach.nodes(fitting: terms),
            isOfMachine: terms.contains { $0.expressions.contains(where: \.selectsMachines) })
        if let hostFolder {
            volume.followsHost = true
            volume.folder = hostFolder
        }
        return volume
    }
}

extension VolumeObject.Term {
    var expressions: [VolumeObject.Expression] { (matchExpressions ?? []) + (matchFields ?? []) }
}

extension VolumeObject.Expression {
    /// Each storage driver has its own key for a node. An unknown key counts as one, because the opposite mistake would lose data.
    var selectsMachines: Bool {
        let name = key.split(separator: "/").last ?? ""
        return !name.contains("zone") && !name.contains("region") && name != "os" && name != "arch"
    }

    /// Returns the node's value for the key. A machine whose Node was deleted has no labels left, and its disk is found by its name.
    func value(of node: NodeObservation) -> String? { node.labels[key] ?? (selectsMachines ? node.name : nil) }

    func fits(_ node: NodeObservation) -> Bool {
        let isListed = value(of: node).map { (values ?? []).contains($0) } ?? false
        return switch self.operator {
        case "In": isListed
        case "NotIn": !isListed
        case "Exists": node.labels[key] != nil
        case "DoesNotExist": node.labels[key] == nil
        // Numeric comparisons are assumed to match.
        default: true
        }
    }
}
