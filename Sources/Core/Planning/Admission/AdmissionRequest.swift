/// A write to the API, with the fields that decide which webhooks are called.
public struct AdmissionRequest: Sendable, Equatable {
    public enum Operation: String, Sendable {
        case create = "CREATE"
        case update = "UPDATE"
        case delete = "DELETE"
    }

    var operation: Operation
    var group: String
    /// The plural, followed by any subresource, as in `pods/status`.
    var resource: String
    /// Nil for a cluster-scoped object.
    var namespace: String?
    var labels: [String: String]

    public init(
        _ operation: Operation, _ resource: String, of group: String = "", in namespace: String? = nil, labels: [String: String] = [:]
    ) {
        self.operation = operation
        self.group = group
        self.resource = resource
        self.namespace = namespace
        self.labels = labels
    }

    private static let leases = "coordination.k8s.io"

    /// The writes without which the controllers stop, or don't notice what happens to a node.
    static let ofRunningCluster = [
        Self(.update, "nodes"), Self(.update, "nodes/status"), Self(.update, "leases", of: leases, in: "kube-system"),
        Self(.update, "leases", of: leases, in: "kube-node-lease"),
    ]

    /// The writes that the controllers, nodes and API servers need to come into service.
    static let ofStartingCluster =
        ofRunningCluster + [
            Self(.create, "nodes"), Self(.delete, "nodes"), Self(.create, "csinodes", of: "storage.k8s.io"),
            Self(.create, "leases", of: leases, in: "kube-node-lease"), Self(.create, "serviceaccounts/token", in: "kube-system"),
            Self(.update, "endpointslices", of: "discovery.k8s.io", in: "default"),
        ]

    /// Returns the writes that replace a pod, and make its Services lead to the new one.
    static func replacingPod(in namespace: String, labels: [String: String]) -> [Self] {
        [
            Self(.delete, "pods", in: namespace, labels: labels), Self(.create, "pods", in: namespace, labels: labels),
            Self(.create, "pods/binding", in: namespace), Self(.update, "pods/status", in: namespace, labels: labels),
            Self(.create, "serviceaccounts/token", in: namespace), Self(.update, "endpointslices", of: "discovery.k8s.io", in: namespace),
        ]
    }
}
