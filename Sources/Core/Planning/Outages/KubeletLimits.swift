public import ClusterModel

/// The room for pods that the user's kubelet settings leave on a machine.
public struct KubeletLimits: Sendable {
    private let maxPods: Int?
    /// The least that kubelet keeps from pods, or nil if the user has left that to Slipway.
    private let reserved: ComputeResources?
    /// The size of a machine that shares its host, because its node reports the host's capacity.
    private let size: ComputeResources?

    /// Returns nil if the spec sets no limit.
    public init?(of machine: DesiredMachine, in spec: ClusterSpec) {
        let settings = NodeSettings(of: machine, in: spec).kubelet
        func quantities(_ field: String) -> [String: String] {
            (settings[field]?.members ?? [:]).compactMapValues { $0.text ?? $0.number.map(String.init) }
        }
        let eviction = quantities("evictionHard")["memory.available"].map { ["memory": $0] } ?? [:]
        let (kube, system) = (quantities("kubeReserved"), quantities("systemReserved"))
        maxPods = settings["maxPods"]?.number
        reserved =
            [kube, system, eviction].allSatisfy(\.isEmpty)
            ? nil
            : ComputeResources(quantities: kube, base: NodeReservation.kubeletReserved(machine.role)) + ComputeResources(quantities: system)
                + ComputeResources(quantities: eviction, base: NodeReservation.evictionThreshold)
        size = spec.cloud.provider.traits.sharesHost ? InstanceType.local.first { $0.name == machine.instanceType }?.resources : nil
        if maxPods == nil, reserved == nil { return nil }
    }

    /// Returns the node's pods that kubelet would reject when it starts, or nil if all fit. It admits the oldest first.
    public func excess(among pods: [PodObservation], capacity: ComputeResources?) -> (pods: [PodObservation], reason: String)? {
        let active = pods.filter { !$0.isFinished && !$0.isEnding }
            .sorted { ($0.traits?.created ?? 0, $0.title) < ($1.traits?.created ?? 0, $1.title) }
        if let maxPods, active.count > maxPods {
            return (Array(active.dropFirst(max(0, maxPods))), "maxPods is \(maxPods) and the node runs \(active.count) pods")
        }
        guard let reserved, let all = size ?? capacity else { return nil }
        let room = all - reserved
        var used = ComputeResources.zero
        let rejected = active.filter { pod in
            let requests = pod.traits?.requests ?? .zero
            let total = used + requests
            if requests.milliCPUs > 0 && total.milliCPUs > room.milliCPUs || requests.memory > 0 && total.memory > room.memory {
                return true
            }
            used = total
            return false
        }
        let left = ComputeResources(milliCPUs: max(0, room.milliCPUs), memory: max(0, room.memory))
        return rejected.isEmpty ? nil : (rejected, "its reservations leave only \(left.words) for pods")
    }
}
