import Bootstrap
import ClusterModel

/// Finds nodes for the replacements of lost pods. Pods and nodes are positions in the given lists.
///
/// Scenarios share the observed cluster and record only their differences, so each costs about as much as it has pods.
struct Rescheduler {
    /// The reason that a pod stays pending. Later cases are more specific.
    enum Obstacle: Int {
        case selection, room, hostPort, antiAffinity, affinity, spread
    }

    struct Request {
        var pod: Int
        /// For each of the pod's volumes, the nodes that can mount it, as a position in `reaches`.
        var volumes: [Int]
    }

    private struct Load {
        var requests = ComputeResources.zero
        var pods = 0
        var ports: Set<String> = []

        mutating func add(_ pod: PodObservation) {
            requests = requests + pod.requests
            pods += 1
            ports.formUnion(pod.traits?.rules?.hostPorts ?? [])
        }
    }

    private struct Selection: Hashable {
        var placement: PodPlacement
        var volumes: [Int]
    }

    /// The nodes that a selection allows, by zone.
    private struct Candidates {
        var id: Int
        var zones: [[Int]]
        /// The nodes that have room for one more pod before any loss, by the pod's requests. No loss adds room.
        var withRoom: [ComputeResources: [[Int]]] = [:]
    }

    private struct Shape: Hashable {
        var candidates: Int
        var requests: ComputeResources
    }

    /// Pods of one controller and shape, which all meet the same obstacle.
    private struct Siblings: Hashable {
        var shape: Shape
        var namespace: String
        var controller: String?
    }

    private struct Scenario {
        var lost: Set<Int>
        var loads: [Int: Load] = [:]
        var changes = Neighbors.Changes()
        var fullZones: [Shape: Set<Int>] = [:]
        var turn = 0
    }

    /// The suitable nodes to compare in each zone. The scheduler also scores only a sample of a large cluster.
    private static let sampleSize = 4

    private let pods: [PodObservation]
    private let places: [Int]
    private let nodes: [NodeObservation]
    private let open: [Int]
    private let isOpen: [Bool]
    private let reaches: [Set<Int>]
    private let neighbors: Neighbors
    private let loads: [Load]
    private var selections: [Selection: Candidates] = [:]

    /// - Parameter isOpen: whether each node takes new pods.
    init(_ index: PodIndex, places: [Int], nodes: [NodeObservation], isOpen: [Bool], reaches: [Set<Int>]) {
        var loads = Array(repeating: Load(), count: nodes.count)
        for (pod, node) in zip(index.pods, places) { loads[node].add(pod) }
        self.pods = index.pods
        self.places = places
        self.nodes = nodes
        self.open = nodes.indices.filter { isOpen[$0] }
        self.isOpen = isOpen
        self.reaches = reaches
        self.neighbors = Neighbors(index, places: places, nodes: nodes)
        self.loads = loads
    }

    /// Returns the obstacles of the requested pods that stay pending.
    /// - Parameter evicted: all pods that Kubernetes evicts, whether or not they are replaced.
    mutating func pending(among requests: [Request], evicted: [Int], without lost: Set<Int>) -> [Int: Obstacle] {
        var scenario = Scenario(lost: lost)
        for pod in evicted { neighbors.evict(pod, from: places[pod], in: &scenario.changes) }
        var obstacles: [Int: Obstacle] = [:]
        var refused: [Siblings: Obstacle] = [:]
        let ordered = requests.map { (key: order($0.pod), request: $0) }.sorted { $0.key < $1.key }
        for (_, request) in ordered {
            let pod = pods[request.pod]
            let (all, withRoom) = candidates(for: pod, volumes: request.volumes)
            let shape = Shape(candidates: all.id, requests: pod.requests)
            let siblings = Siblings(shape: shape, namespace: pod.namespace, controller: pod.controller?.name)
            guard var obstacle = refused[siblings] ?? place(request.pod, shape: shape, among: withRoom, in: &scenario) else { continue }
            if refused[siblings] == nil, all.zones.joined().allSatisfy({ lost.contains($0) }) { obstacle = .selection }
            refused[siblings] = obstacle
            obstacles[request.pod] = obstacle
        }
        return obstacles
    }

    /// Pods that follow others come last. The real order within a priority is chance, and small pods first is the unlucky one.
    private func order(_ pod: Int) -> (Int, Int, Int, Int, Int) {
        let (rules, requests) = (pods[pod].traits?.rules, pods[pod].requests)
        return (rules?.affinity.isEmpty == false ? 1 : 0, -(rules?.priority ?? 0), requests.memory, requests.milliCPUs, pod)
    }

    private mutating func candidates(for pod: PodObservation, volumes: [Int]) -> (all: Candidates, withRoom: [[Int]]) {
        let selection = Selection(placement: pod.placement, volumes: volumes)
        var all = selections[selection] ?? Candidates(id: selections.count, zones: zones(allowedBy: selection))
        if let known = all.withRoom[pod.requests] { return (all, known) }
        let withRoom = all.zones.map { zone in zone.filter { room(for: pod.requests, on: $0, besides: loads[$0]) != nil } }
        all.withRoom[pod.requests] = withRoom
        selections[selection] = all
        return (all, withRoom)
    }

    private func zones(allowedBy selection: Selection) -> [[Int]] {
        let reachable: [Int] = selection.volumes.first.map { reaches[$0].sorted() } ?? open
        let allowed = reachable.filter { node in
            isOpen[node] && selection.volumes.allSatisfy { reaches[$0].contains(node) }
                && selection.placement.allows(labels: nodes[node].labels, taints: nodes[node].taints)
        }
        let zones: [String: [Int]] = Dictionary(grouping: allowed) { nodes[$0].labels[DesiredNodes.zoneLabel] ?? "" }
        return zones.sorted { $0.key < $1.key }.map(\.value)
    }

    /// Puts the pod on the emptiest node of a sample. Returns the obstacle if no node takes it.
    private func place(_ pod: Int, shape: Shape, among zones: [[Int]], in scenario: inout Scenario) -> Obstacle? {
        let checks = neighbors.checks(for: pod, without: scenario.lost, after: scenario.changes)
        let ports = pods[pod].traits?.rules?.hostPorts ?? []
        var best: (node: Int, room: Double)?
        var obstacle = Obstacle.room
        scenario.turn += Self.sampleSize
        for (number, zone) in zones.enumerated() where scenario.fullZones[shape]?.contains(number) != true {
            var (suitable, isFull) = (0, true)
            for offset in zone.indices {
                let node = zone[(scenario.turn + offset) % zone.count]
                guard !scenario.lost.contains(node) else { continue }
                let load = scenario.loads[node] ?? loads[node]
                guard let left = room(for: shape.requests, on: node, besides: load) else { continue }
                isFull = false
                var found = neighbors.obstacle(for: pod, on: node, checks: checks, after: scenario.changes)
                if found == nil, !load.ports.isDisjoint(with: ports) { found = (.hostPort, false) }
                if let found {
                    if found.kind.rawValue > obstacle.rawValue { obstacle = found.kind }
                    if found.coversZone { break }
                    continue
                }
                if left > best?.room ?? -Double.infinity { best = (node, left) }
                suitable += 1
                if suitable == Self.sampleSize { break }
            }
            if isFull { scenario.fullZones[shape, default: []].insert(number) }
        }
        guard let node = best?.node else { return obstacle }
        scenario.loads[node, default: loads[node]].add(pods[pod])
        neighbors.place(pod, on: node, in: &scenario.changes)
        return nil
    }

    /// Returns a score that grows with the room that the node has left after adding a pod, or nil if the pod doesn't fit.
    private func room(for requests: ComputeResources, on node: Int, besides load: Load) -> Double? {
        guard load.pods < nodes[node].podLimit ?? Int.max else { return nil }
        guard let all = nodes[node].allocatable else { return 0 }
        let left = all - load.requests - requests
        // The scheduler doesn't check a resource that the pod doesn't request.
        guard requests.milliCPUs == 0 || left.milliCPUs >= 0, requests.memory == 0 || left.memory >= 0 else { return nil }
        return Double(left.milliCPUs) / Double(max(1, all.milliCPUs)) + Double(left.memory) / Double(max(1, all.memory))
    }
}

extension PodObservation {
    var requests: ComputeResources { traits?.requests ?? .zero }
}
