import Bootstrap
import ClusterModel

/// Finds nodes for the replacements of lost and evicted pods, as the scheduler would. Pods and nodes are positions in the given lists.
///
/// Scenarios share the observed cluster and record only their differences, so each costs about as much as it has pods.
struct Rescheduler {
    /// The reason that a pod stays pending. Later cases are more specific.
    enum Obstacle: Int {
        case selection, room, hostPort, antiAffinity, affinity, spread
    }

    enum NodeStatus {
        case open
        /// The node has the taint that makes pods prefer others.
        case avoided
        /// The node is cordoned or unreachable.
        case closed
        /// The node has been deleted, or has yet to be created.
        case absent
    }

    struct Request {
        var pod: Int
        /// For each of the pod's volumes, the nodes that can mount it, as a position in `reaches`.
        var volumes: [Int]
    }

    /// The choices that are chance in a real cluster.
    struct Luck {
        static let all = [false, true].flatMap { packs in [false, true].map { Luck(placesLargeFirst: $0, packs: packs) } }

        var placesLargeFirst: Bool
        var packs: Bool
    }

    struct Preemption {
        var pod: Int
        var victims: [Int]
        /// For each node that the scheduler might have chosen, the pods that it might have displaced there.
        var alternatives: [[Int]]
    }

    struct Outcome {
        /// The obstacles of the pods that stay pending.
        var obstacles: [Int: Obstacle] = [:]
        var preemptions: [Preemption] = []
    }

    fileprivate struct Load {
        var requests = ComputeResources.zero
        var pods: [Int] = []
        var ports: Set<String> = []

        mutating func add(_ pod: PodObservation, number: Int) {
            requests = requests + pod.requests
            pods.append(number)
            ports.formUnion(pod.traits?.rules?.hostPorts ?? [])
        }

        mutating func remove(_ pod: PodObservation, number: Int) {
            requests = requests - pod.requests
            pods.removeAll { $0 == number }
            ports.subtract(pod.traits?.rules?.hostPorts ?? [])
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
        /// The nodes that have room for one more pod at first, by the pod's requests. Pods leave only nodes that take no more.
        var withRoom: [ComputeResources: [[Int]]] = [:]
    }

    fileprivate struct Shape: Hashable {
        var candidates: Int
        var requests: ComputeResources
    }

    /// Pods of one controller and shape, which all meet the same obstacle.
    private struct Siblings: Hashable {
        var shape: Shape
        var namespace: String
        var controller: String?
    }

    struct Scenario {
        /// Whether pods take the fullest node instead of the emptiest, as the scheduler's other scores can make them do.
        var packs = false
        fileprivate var statuses: [Int: NodeStatus] = [:]
        /// The nodes that were opened last. They are the emptiest, so every sample includes them.
        fileprivate var newest: [Int] = []
        fileprivate var loads: [Int: Load] = [:]
        fileprivate var changes = Neighbors.Changes()
        fileprivate var fullZones: [Shape: Set<Int>] = [:]
        fileprivate var turn = 0

        init() {}

        fileprivate func takesPods(_ node: Int) -> Bool { statuses[node] != .closed && statuses[node] != .absent }
    }

    /// The suitable nodes to compare in each zone. The scheduler also scores only a sample of a large cluster.
    private static let sampleSize = 4
    /// The nodes among which the scheduler chooses its victims, in a cluster of up to 1,000 nodes.
    private static let preemptionSampleSize = 100

    let lowestPriority: Int

    private let pods: [PodObservation]
    private let places: [Int?]
    private let nodes: [NodeObservation]
    private let open: [Int]
    private let isOpen: [Bool]
    private let reaches: [Set<Int>]
    private let neighbors: Neighbors
    private let loads: [Load]
    private var selections: [Selection: Candidates] = [:]

    /// - Parameter isOpen: whether each node takes new pods.
    init(_ index: PodIndex, places: [Int?], nodes: [NodeObservation], isOpen: [Bool], reaches: [Set<Int>]) {
        var loads = Array(repeating: Load(), count: nodes.count)
        for case (let pod, let node?) in places.enumerated() { loads[node].add(index.pods[pod], number: pod) }
        self.pods = index.pods
        self.lowestPriority = index.pods.map(\.priority).min() ?? 0
        self.places = places
        self.nodes = nodes
        self.open = nodes.indices.filter { isOpen[$0] }
        self.isOpen = isOpen
        self.reaches = reaches
        self.neighbors = Neighbors(index, places: places, nodes: nodes)
        self.loads = loads
    }

    /// Places the replacements of lost pods, and of the pods that those displace.
    /// - Parameter evicted: all pods that Kubernetes evicts, whether or not they are replaced.
    /// - Parameter luck: nil for the likeliest course.
    /// - Parameter request: returns the request for a displaced pod, or nil if it isn't replaced on another node.
    mutating func replace(_ requests: [Request], evicted: [Int], without lost: Set<Int>, luck: Luck?, request: (Int) -> Request?) -> Outcome
    {
        var scenario = Scenario()
        scenario.packs = luck?.packs == true
        for node in lost { set(node, .closed, in: &scenario) }
        for pod in evicted { if let node = places[pod] { neighbors.evict(pod, from: node, in: &scenario.changes) } }
        var outcome = Outcome()
        var refused: [Siblings: Obstacle] = [:]
        var queue = requests.map { (key: order($0.pod, luck: luck), request: $0) }.sorted { $0.key < $1.key }.map(\.request)[...]
        while let next = queue.popFirst() {
            let pod = pods[next.pod]
            let all = candidates(for: pod, volumes: next.volumes).all
            let shape = Shape(candidates: all.id, requests: pod.requests)
            let siblings = Siblings(shape: shape, namespace: pod.namespace, controller: pod.controller?.name)
            guard var obstacle = refused[siblings] ?? place(next, in: &scenario) else { continue }
            if refused[siblings] == nil, let preemption = preempt(for: next, sampling: Self.preemptionSampleSize, in: &scenario) {
                outcome.preemptions.append(preemption)
                queue += preemption.victims.compactMap(request)
                continue
            }
            if refused[siblings] == nil, all.zones.joined().allSatisfy({ lost.contains($0) }) { obstacle = .selection }
            refused[siblings] = obstacle
            outcome.obstacles[next.pod] = obstacle
        }
        return outcome
    }

    /// Evicted pods reach the scheduler one by one, so with bad luck a high priority doesn't put them first.
    func order(_ pod: Int, luck: Luck?) -> (follows: Int, rank: Int, memory: Int, cpu: Int, pod: Int) {
        var key = order(pod)
        guard let luck else { return key }
        if luck.placesLargeFirst {
            key.memory = -key.memory
            key.cpu = -key.cpu
        } else {
            key.rank = -key.rank
        }
        return key
    }

    /// Pods that follow others come last. The real order within a priority is chance, and small pods first is the unlucky one.
    private func order(_ pod: Int) -> (follows: Int, rank: Int, memory: Int, cpu: Int, pod: Int) {
        let rules = pods[pod].traits?.rules
        let requests = pods[pod].requests
        return (rules?.affinity.isEmpty == false ? 1 : 0, -pods[pod].priority, requests.memory, requests.milliCPUs, pod)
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
        let allowed = reachable.filter { allows(selection, on: $0) }
        let zones: [String: [Int]] = Dictionary(grouping: allowed) { nodes[$0].labels[DesiredNodes.zoneLabel] ?? "" }
        return zones.sorted { $0.key < $1.key }.map(\.value)
    }

    private func allows(_ selection: Selection, on node: Int) -> Bool {
        isOpen[node] && selection.volumes.allSatisfy { reaches[$0].contains(node) }
            && selection.placement.allows(labels: nodes[node].labels, taints: nodes[node].taints)
    }

    // MARK: Changing a scenario

    func residents(of node: Int, in scenario: Scenario) -> [Int] { (scenario.loads[node] ?? loads[node]).pods }

    func set(_ node: Int, _ status: NodeStatus, in scenario: inout Scenario) {
        neighbors.change(node, from: scenario.statuses[node] ?? .open, to: status, in: &scenario.changes)
        scenario.statuses[node] = status
        guard status == .open else { return }
        scenario.newest = scenario.newest.suffix(Self.sampleSize - 1) + [node]
        scenario.fullZones = [:]
    }

    func remove(_ pod: Int, from node: Int, in scenario: inout Scenario) {
        scenario.loads[node, default: loads[node]].remove(pods[pod], number: pod)
        neighbors.add(-1, of: pod, on: node, in: &scenario.changes)
    }

    private func add(_ pod: Int, to node: Int, in scenario: inout Scenario) {
        scenario.loads[node, default: loads[node]].add(pods[pod], number: pod)
        neighbors.add(1, of: pod, on: node, in: &scenario.changes)
    }

    /// Puts the pod on the emptiest node of a sample. Returns the obstacle if no node takes it.
    /// - Parameter onlyOnNewest: whether the other nodes have already refused the pod.
    /// - Parameter isTrial: whether to only find out if a node would take it.
    mutating func place(_ request: Request, onlyOnNewest: Bool = false, isTrial: Bool = false, in scenario: inout Scenario) -> Obstacle? {
        let pod = request.pod
        let (all, withRoom) = candidates(for: pods[pod], volumes: request.volumes)
        let shape = Shape(candidates: all.id, requests: pods[pod].requests)
        let selection = Selection(placement: pods[pod].placement, volumes: request.volumes)
        let newest = scenario.newest.filter { allows(selection, on: $0) }.map { [$0] }
        let checks = neighbors.checks(for: pod, after: scenario.changes)
        var best: (node: Int, score: Double)?
        var obstacle = Obstacle.room
        scenario.turn += Self.sampleSize
        for (number, zone) in zip((-newest.count)..., newest + (onlyOnNewest ? [] : withRoom))
        where scenario.fullZones[shape]?.contains(number) != true {
            var suitable = 0
            var isFull = true
            for offset in zone.indices {
                // Half of a large roll's nodes are absent at any time, and passing them all for each pod would be quadratic.
                if best != nil, !newest.isEmpty, offset == 4 * Self.sampleSize {
                    isFull = false
                    break
                }
                let node = zone[(scenario.turn + offset) % zone.count]
                guard scenario.takesPods(node), let left = room(for: shape.requests, on: node, besides: scenario.loads[node] ?? loads[node])
                else { continue }
                isFull = false
                if let found = conflict(of: pod, on: node, checks: checks, in: scenario) {
                    if found.kind.rawValue > obstacle.rawValue { obstacle = found.kind }
                    if found.coversZone { break }
                    continue
                }
                // The taint outweighs any difference in room.
                let score: Double = (scenario.packs ? -left : left) - (scenario.statuses[node] == .avoided ? 10 : 0)
                if score > best?.score ?? -Double.infinity { best = (node, score) }
                suitable += 1
                if suitable == Self.sampleSize { break }
            }
            if isFull { scenario.fullZones[shape, default: []].insert(number) }
        }
        guard let node = best?.node else { return obstacle }
        if !isTrial { add(pod, to: node, in: &scenario) }
        return nil
    }

    /// Places the pod where it fits without pods of a lower priority. Returns nil if there is no such node.
    mutating func preempt(for request: Request, sampling limit: Int = sampleSize, in scenario: inout Scenario) -> Preemption? {
        guard mayPreempt(request.pod) else { return nil }
        let pod = pods[request.pod]
        let checks = neighbors.checks(for: request.pod, after: scenario.changes)
        var options: [(node: Int, victims: [Int], lower: [Int])] = []
        for node in candidates(for: pod, volumes: request.volumes).all.zones.joined() where scenario.takesPods(node) {
            guard options.count < limit else { break }
            guard conflict(of: request.pod, on: node, checks: checks, in: scenario) == nil else { continue }
            var load = scenario.loads[node] ?? loads[node]
            let lower = load.pods.filter { pods[$0].priority < pod.priority }.sorted { order($0) > order($1) }
            var victims: [Int] = []
            for other in lower where room(for: pod.requests, on: node, besides: load) == nil {
                load.remove(pods[other], number: other)
                victims.append(other)
            }
            if room(for: pod.requests, on: node, besides: load) != nil { options.append((node, victims, victims.isEmpty ? [] : lower)) }
        }
        guard let chosen = options.min(by: { $0.victims.count < $1.victims.count }) else { return nil }
        for victim in chosen.victims { remove(victim, from: chosen.node, in: &scenario) }
        add(request.pod, to: chosen.node, in: &scenario)
        let alternatives = options.map { option in option.lower.filter { pods[$0].requests != .zero || option.victims.contains($0) } }
        return Preemption(pod: request.pod, victims: chosen.victims, alternatives: alternatives)
    }

    func mayPreempt(_ pod: Int) -> Bool { pods[pod].priority > lowestPriority && pods[pod].traits?.rules?.neverPreempts != true }

    private func conflict(of pod: Int, on node: Int, checks: [Neighbors.Check], in scenario: Scenario) -> (
        kind: Obstacle, coversZone: Bool
    )? {
        if let found = neighbors.obstacle(for: pod, on: node, checks: checks, after: scenario.changes) { return found }
        return (scenario.loads[node] ?? loads[node]).ports.isDisjoint(with: pods[pod].traits?.rules?.hostPorts ?? [])
            ? nil : (.hostPort, false)
    }

    /// Returns a score that grows with the room that the node has left after adding a pod, or nil if the pod doesn't fit.
    private func room(for requests: ComputeResources, on node: Int, besides load: Load) -> Double? {
        guard load.pods.count < nodes[node].podLimit ?? Int.max else { return nil }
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
