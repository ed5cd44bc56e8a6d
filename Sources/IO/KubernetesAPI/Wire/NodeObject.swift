import ClusterModel

/// The fields of a core/v1 `Node` that Slipway reads. Fields that may be missing during registration are optional.
struct NodeObject: WatchedObject {
    struct Spec: Decodable, Sendable {
        struct TaintObject: Decodable, Sendable {
            var key: String
            var value: String?
            var effect: String
        }

        var providerID: String?
        var podCIDR: String?
        var taints: [TaintObject]?
        var unschedulable: Bool?
    }

    struct Status: Decodable, Sendable {
        struct Address: Decodable, Sendable {
            var type: String
            var address: String
        }

        struct Info: Decodable, Sendable {
            var kubeletVersion: String?
        }

        var conditions: [ConditionObject]?
        var addresses: [Address]?
        var nodeInfo: Info?
        var capacity: [String: String]?
        var allocatable: [String: String]?
    }

    var metadata: ObjectMetadata
    var spec: Spec?
    var status: Status?
}

extension NodeObject {
    /// The node as an observation, with IP addresses only and without taints whose effect is unknown.
    var observation: NodeObservation {
        var node = NodeObservation(
            name: metadata.name, providerID: spec?.providerID, podCIDR: spec?.podCIDR, labels: metadata.labels ?? [:],
            annotations: metadata.annotations ?? [:], taints: (spec?.taints ?? []).compactMap(\.taint),
            unschedulable: spec?.unschedulable ?? false,
            conditions: (status?.conditions ?? []).map {
                .init(type: $0.type, status: $0.status, reason: $0.reason ?? "", message: $0.message ?? "")
            },
            kubeletVersion: status?.nodeInfo?.kubeletVersion ?? "",
            addresses: (status?.addresses ?? []).filter { $0.type == "InternalIP" || $0.type == "ExternalIP" }.map(\.address),
            resourceVersion: metadata.resourceVersion)
        node.capacity = status?.capacity.map { ComputeResources(quantities: $0) }
        node.allocatable = status?.allocatable.map { ComputeResources(quantities: $0) }
        // The API writes 1000 as `1k`.
        node.podLimit = status?.allocatable?["pods"].map { ComputeResources(quantities: ["memory": $0]).memory }
        return node
    }
}

extension NodeObject.Spec.TaintObject {
    fileprivate var taint: Taint? { Taint.Effect(rawValue: effect).map { Taint(key: key, value: value, effect: $0) } }
}
