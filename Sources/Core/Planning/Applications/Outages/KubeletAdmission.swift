public import ClusterModel

/// The checks that a starting kubelet repeats for running pods. It ends those that fail, whatever their disruption budgets.
public struct KubeletAdmission: Sendable {
    private let settings: [String: JSONValue]
    private let role: MachineRole
    /// The size of a machine that shares its host, because its node reports the host's capacity.
    private let size: ComputeResources?

    public init(of machine: DesiredMachine, in spec: ClusterSpec) {
        settings = NodeSettings(of: machine, in: spec).kubelet
        role = machine.role
        size = spec.cloud.provider.traits.sharesHost ? InstanceType.local.first { $0.name == machine.instanceType }?.resources : nil
    }

    /// Returns the node's pods that kubelet would reject, or nil if it admits all. It admits the oldest first.
    public func rejection(among pods: [PodObservation], on node: NodeObservation) -> (pods: [PodObservation], reason: String)? {
        let active = pods.filter { !$0.isFinished && !$0.isEnding }
            .sorted { ($0.created, $0.title) < ($1.created, $1.title) }
        if let (limit, field) = podLimit(of: node), active.count > limit {
            return (
                Array(active.dropFirst(limit)), "\(field) allows \(TerminalText.counted(limit, "pod")) and the node runs \(active.count)"
            )
        }
        let misplaced = active.filter { $0.isServing && !$0.isMirror && !$0.placement.allows(labels: node.labels, taints: []) }
        if !misplaced.isEmpty { return (misplaced, "the node no longer has the labels that they select") }
        guard let room = room(on: node) else { return nil }
        var used = ComputeResources.zero
        let rejected = active.filter { pod in
            let requests = pod.traits?.requests ?? .zero
            let total = used + requests
            let fits =
                (requests.milliCPUs == 0 || total.milliCPUs <= room.milliCPUs) && (requests.memory == 0 || total.memory <= room.memory)
            if fits { used = total }
            return !fits
        }
        return rejected.isEmpty ? nil : (rejected, "its reservations leave only \(room.words) for pods")
    }

    func podLimit(of node: NodeObservation) -> (count: Int, field: String)? {
        // Zero turns the limit per core off.
        let perCore = settings["podsPerCore"]?.number.flatMap { count in
            node.capacity.flatMap { count > 0 ? min(count, 1 << 20) * max(1, $0.milliCPUs / 1000) : nil }
        }
        return [(settings["maxPods"]?.number, "maxPods"), (perCore, "podsPerCore")]
            .compactMap { count, field in count.map { (max(0, $0), field) } }.min { $0.0 < $1.0 }
    }

    /// Returns the most that the user's reservations leave for pods, or nil if the user has left them to Slipway.
    func room(on node: NodeObservation) -> ComputeResources? {
        func quantities(_ field: String) -> [String: String] {
            (settings[field]?.members ?? [:]).compactMapValues { $0.text ?? $0.number.map(String.init) }
        }
        let kube = quantities("kubeReserved")
        let system = quantities("systemReserved")
        let threshold = quantities("evictionHard")["memory.available"]
        guard !kube.isEmpty || !system.isEmpty || threshold != nil, let all = size ?? node.capacity else { return nil }
        var eviction = ComputeResources(quantities: ["memory": threshold ?? ""], base: NodeReservation.evictionThreshold)
        if let threshold, threshold.hasSuffix("%"), let percent = Double(threshold.dropLast()), (0..<100).contains(percent) {
            eviction.memory = Int(Double((node.capacity ?? all).memory) * percent / 100)
        }
        let left =
            all - ComputeResources(quantities: kube, base: NodeReservation.kubeletReserved(role)) - ComputeResources(quantities: system)
            - eviction
        return ComputeResources(milliCPUs: max(0, left.milliCPUs), memory: max(0, left.memory))
    }
}
