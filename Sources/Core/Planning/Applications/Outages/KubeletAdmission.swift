public import ClusterModel

/// The checks that a starting kubelet repeats for running pods. It ends those that fail, whatever their disruption budgets.
public struct KubeletAdmission: Sendable {
    private let settings: [String: JSONValue]
    private let role: MachineRole
    /// The size of a machine that shares its host, because its node reports the host's capacity.
    private let size: ComputeResources?

    /// Caps `podsPerCore`, so that multiplying it can't overflow.
    private static let maximumPodsPerCore = 1 << 20

    public init(of machine: DesiredMachine, in spec: ClusterSpec) {
        settings = NodeSettings(of: machine, in: spec).kubelet
        role = machine.role
        if spec.cloud.provider.traits.sharesHost {
            size = InstanceType.local.first { $0.name == machine.instanceType }?.resources
        } else {
            size = nil
        }
    }

    /// Returns the node's pods that kubelet would reject, or nil if it admits all. It admits the oldest first.
    public func rejection(among pods: [PodObservation], on node: NodeObservation) -> (pods: [PodObservation], reason: String)? {
        let active = pods.filter { !$0.isFinished && !$0.isEnding }
            .sorted { ($0.created, $0.title) < ($1.created, $1.title) }
        if let (limit, field) = podLimit(of: node), active.count > limit {
            let reason = "\(field) allows \(TerminalText.counted(limit, "pod")) and the node runs \(active.count)"
            return (Array(active.dropFirst(limit)), reason)
        }

        let misplaced = active.filter { $0.isServing && !$0.isMirror && !$0.placement.allows(labels: node.labels, taints: []) }
        if !misplaced.isEmpty {
            return (misplaced, "the node no longer has the labels that they select")
        }

        guard let room = room(on: node) else { return nil }
        let rejected = Self.pods(active, exceeding: room)
        return rejected.isEmpty ? nil : (rejected, "its reservations leave only \(room.words) for pods")
    }

    /// Admits the pods in order, and returns those that don't fit.
    private static func pods(_ pods: [PodObservation], exceeding room: ComputeResources) -> [PodObservation] {
        var used = ComputeResources.zero
        var rejected: [PodObservation] = []
        for pod in pods {
            let requests = pod.traits?.requests ?? .zero
            let total = used + requests
            let fitsCPU = requests.milliCPUs == 0 || total.milliCPUs <= room.milliCPUs
            let fitsMemory = requests.memory == 0 || total.memory <= room.memory
            if fitsCPU && fitsMemory {
                used = total
            } else {
                rejected.append(pod)
            }
        }
        return rejected
    }

    /// Returns the lowest limit that the settings put on the node's pods, with the field that sets it.
    func podLimit(of node: NodeObservation) -> (count: Int, field: String)? {
        var limits: [(count: Int, field: String)] = []
        if let maxPods = settings["maxPods"]?.number {
            limits.append((max(0, maxPods), "maxPods"))
        }
        // Zero turns the limit per core off.
        if let perCore = settings["podsPerCore"]?.number, perCore > 0, let capacity = node.capacity {
            let cores = max(1, capacity.milliCPUs / 1000)
            limits.append((min(perCore, Self.maximumPodsPerCore) * cores, "podsPerCore"))
        }
        return limits.min { $0.count < $1.count }
    }

    /// Returns the most that the user's reservations leave for pods, or nil if the user has left them to Slipway.
    func room(on node: NodeObservation) -> ComputeResources? {
        func quantities(_ field: String) -> [String: String] {
            (settings[field]?.members ?? [:]).compactMapValues { $0.text ?? $0.number.map(String.init) }
        }
        let kube = quantities("kubeReserved")
        let system = quantities("systemReserved")
        let threshold = quantities("evictionHard")["memory.available"]
        let hasOwnReservations = !kube.isEmpty || !system.isEmpty || threshold != nil
        guard hasOwnReservations, let all = size ?? node.capacity else { return nil }

        let kubeReserved = ComputeResources(quantities: kube, base: NodeReservation.kubeletReserved(role))
        let systemReserved = ComputeResources(quantities: system)
        let evictionReserved = Self.reservation(forThreshold: threshold, capacity: node.capacity ?? all)
        let left = all - kubeReserved - systemReserved - evictionReserved
        return ComputeResources(milliCPUs: max(0, left.milliCPUs), memory: max(0, left.memory))
    }

    /// - Parameter threshold: the available memory below which kubelet evicts pods, as a quantity or a percentage.
    private static func reservation(forThreshold threshold: String?, capacity: ComputeResources) -> ComputeResources {
        var reserved = ComputeResources(quantities: ["memory": threshold ?? ""], base: NodeReservation.evictionThreshold)
        if let threshold, threshold.hasSuffix("%"), let percent = Double(threshold.dropLast()), (0..<100).contains(percent) {
            reserved.memory = Int(Double(capacity.memory) * percent / 100)
        }
        return reserved
    }
}
