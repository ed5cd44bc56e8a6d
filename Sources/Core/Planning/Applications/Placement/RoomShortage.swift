import ClusterModel

/// A proof that pods can't all run on the nodes that remain, however the scheduler arranges them. Only this justifies a refusal.
enum RoomShortage {
    /// The pod fits on no node, even alone. The room is that of the node with the most memory.
    case size(room: ComputeResources)
    /// Pods that are at least as large as this one outnumber the places for them.
    case places(needed: Int, available: Int)
    case total(requested: ComputeResources, available: ComputeResources)

    /// A node's capacity after its DaemonSets' pods are subtracted.
    private struct Room {
        var resources: ComputeResources
        var pods: Int
    }

    /// Stands for an unknown pod limit, and is small enough to add up without overflow.
    private static let unlimitedPods = 1 << 20

    /// Returns nil if an arrangement may exist for the pods that share this pod's nodes.
    init?(around pod: Int, in layout: RollLayout) {
        let allowed = Set(layout.destinations(of: pod))
        guard let rooms = Self.rooms(on: allowed, in: layout) else { return nil }

        let own = layout.pods[pod]
        let fitsAlone = rooms.contains { $0.resources.multiples(of: own.requests) > 0 }
        guard fitsAlone else {
            let largest = rooms.map(\.resources.clamped).max { $0.memory < $1.memory }
            self = .size(room: largest ?? .zero)
            return
        }

        let rivals = Self.rivals(of: pod, confinedTo: allowed, in: layout)
        let requested: ComputeResources = rivals.reduce(.zero) { $0 + $1.requests }
        let available: ComputeResources = rooms.reduce(.zero) { $0 + $1.resources.clamped }
        if available.multiples(of: requested) == 0 {
            self = .total(requested: requested, available: available)
            return
        }

        guard let shortage = Self.shortageOfPlaces(for: own, among: rivals, in: rooms) else { return nil }
        self = shortage
    }

    /// Returns nil if the resources of any of the nodes are unknown.
    private static func rooms(on nodes: Set<Int>, in layout: RollLayout) -> [Room]? {
        var rooms: [Int: Room] = [:]
        for node in nodes {
            let model = layout.nodes[node].model
            guard let resources = model.allocatable else { return nil }
            rooms[node] = Room(resources: resources, pods: model.podLimit ?? unlimitedPods)
        }

        for number in layout.pods.indices where layout.pods[number].controller?.kind == "DaemonSet" {
            guard let node = layout.places[number], let room = rooms[node] else { continue }
            rooms[node] = Room(resources: room.resources - layout.pods[number].requests, pods: room.pods - 1)
        }
        return Array(rooms.values)
    }

    /// Returns the protected pods that can run only on these nodes.
    private static func rivals(of pod: Int, confinedTo nodes: Set<Int>, in layout: RollLayout) -> [PodObservation] {
        var cache: [PodPlacement: [[Int]: Bool]] = [:]
        var rivals: [PodObservation] = []
        for (number, other) in layout.pods.enumerated() where layout.isProtected[number] {
            let volumes = layout.volumes[number]
            // Comparing the nodes of every volume would be quadratic, and leaving a rival out only weakens the proof.
            guard volumes.isEmpty || volumes == layout.volumes[pod] else { continue }

            let isConfined = cache[other.placement]?[volumes] ?? nodes.isSuperset(of: layout.destinations(of: number))
            cache[other.placement, default: [:]][volumes] = isConfined
            if isConfined {
                rivals.append(other)
            }
        }
        return rivals
    }

    private static func shortageOfPlaces(for pod: PodObservation, among rivals: [PodObservation], in rooms: [Room]) -> RoomShortage? {
        let placesByNode = rooms.map { room in
            let fitting = room.resources.multiples(of: pod.requests)
            return max(0, min(room.pods, fitting))
        }
        let places = placesByNode.reduce(0, +)
        let atLeastAsLarge = rivals.count { $0.requests.multiples(of: pod.requests) > 0 }
        if atLeastAsLarge > places {
            return .places(needed: atLeastAsLarge, available: places)
        }

        let podLimit = rooms.reduce(0) { $0 + max(0, $1.pods) }
        if rivals.count > podLimit {
            return .places(needed: rivals.count, available: podLimit)
        }

        guard pod.needsNodeOfItsOwn else { return nil }
        let siblings = rivals.count { $0.isSibling(of: pod) }
        let nodesWithPlace = placesByNode.count { $0 > 0 }
        if siblings > nodesWithPlace {
            return .places(needed: siblings, available: nodesWithPlace)
        }
        return nil
    }
}

extension ComputeResources {
    fileprivate var clamped: ComputeResources { ComputeResources(milliCPUs: max(0, milliCPUs), memory: max(0, memory)) }

    /// Returns how many pods with these requests fit.
    func multiples(of requests: ComputeResources) -> Int {
        let byCPU = requests.milliCPUs > 0 ? milliCPUs / requests.milliCPUs : Int.max
        let byMemory = requests.memory > 0 ? memory / requests.memory : Int.max
        return min(byCPU, byMemory)
    }
}

extension PodObservation {
    fileprivate var needsNodeOfItsOwn: Bool {
        guard let rules = traits?.rules else { return false }
        guard rules.hostPorts.isEmpty else { return true }
        return rules.antiAffinity.contains { term in
            guard term.topologyKey == Destinations.hostnameLabel else { return false }
            let coversNamespace = term.namespaces?.contains(namespace) ?? true
            return coversNamespace && term.selector.matches(labels)
        }
    }

    fileprivate func isSibling(of other: PodObservation) -> Bool {
        namespace == other.namespace && controller == other.controller && traits?.rules == other.traits?.rules
    }
}
