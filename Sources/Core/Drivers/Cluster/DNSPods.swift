public import ClusterModel

/// The pods of the add-on `dns` at one moment, without those that are ending.
public struct DNSPods: Sendable {
    static let namespace = "kube-system"
    static let label = (key: "k8s-app", value: "kube-dns")

    let pods: [PodObservation]
    private let cluster: any ClusterAccess

    public init(in cluster: any ClusterAccess) async throws {
        self.cluster = cluster
        pods = try await cluster.pods(namespace: Self.namespace, labels: [Self.label.key: Self.label.value])
            .filter { $0.controller?.kind == "ReplicaSet" && !$0.isEnding && !$0.isFinished }
    }

    var areReady: Bool { pods.allSatisfy(\.isReady) }
    var nodes: Set<String> { Set(pods.compactMap(\.node)) }

    /// Returns whether someone has scaled the add-on to zero. This makes a request only if there is no pod.
    public func areScaledToZero() async throws -> Bool {
        guard pods.isEmpty else { return false }
        let deployment = try await cluster.get(path: "/apis/apps/v1/namespaces/\(Self.namespace)/deployments/coredns")
        return deployment?["spec"]?["replicas"] == 0
    }

    /// Returns nil if there are too few pods to spread.
    public func placement(among all: [NodeObservation]) async throws -> ClusterObservation.DNSPlacement? {
        guard pods.count > 1 else { return nil }
        return .init(sharedNode: nodes.count == 1 ? nodes.first : nil, canSpread: try await podToMove(among: all) != nil)
    }

    /// Returns the newest pod if all share a node and another node can take it. All are ready then, so it is never the last ready one.
    func podToMove(among all: [NodeObservation]) async throws -> PodObservation? {
        guard pods.count > 1, nodes.count == 1, areReady, let pod = pods.max(by: { ($0.created, $0.name) < ($1.created, $1.name) }),
            // The pods of a node that isn't ready don't serve, whatever their status. Those of a cordoned one are left to its drain.
            all.contains(where: { $0.name == pod.node && $0.takesPods })
        else { return nil }
        for node in all where node.name != pod.node && node.takesPods {
            // A ready node loses this taint within seconds, and DNS pods tolerate it for longer.
            let taints = node.taints.filter { $0.key != Taint.notReadyKey || $0.effect != .noExecute }
            guard pod.placement.allows(labels: node.labels, taints: taints) else { continue }
            // The scheduler would put the pod back on its old node, and every update would evict it again.
            if !node.taints.contains(where: { $0.effect == .preferNoSchedule }), try await hasRoom(for: pod, on: node.name) { return pod }
        }
        return nil
    }

    private func hasRoom(for pod: PodObservation, on node: String) async throws -> Bool {
        guard let allocatable = try await cluster.get(path: "/api/v1/nodes/\(node)")?["status"]?["allocatable"] else { return true }
        let wanting = try await cluster.pods(onNode: node).filter { !$0.isFinished } + [pod]
        let requests = wanting.reduce(ComputeResources.zero) { $0 + ($1.traits?.requests ?? .zero) }
        let room = ComputeResources(quantities: allocatable.members.compactMapValues(\.text))
        let podLimit = allocatable["pods"]?.text.flatMap { Int($0) } ?? Int.max
        return wanting.count <= podLimit && requests.milliCPUs <= room.milliCPUs && requests.memory <= room.memory
    }
}
