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
        static let all = [
            Luck(placesLargeFirst: false, packs: false),
            Luck(placesLargeFirst: true, packs: false),
            Luck(placesLargeFirst: false, packs: true),
            Luck(placesLargeFirst: true, packs: true),
        ]

        var placesLargeFirst: Bool
        var packs: Bool
    }

    /// The reason that one node refuses a pod.
    struct Conflict {
        var kind: Obstacle
        /// Whether all other nodes of the zone refuse it too.
        var coversZone: Bool
    }

    /// A pod's place in the scheduler's queue. The fields are compared in this order, and the lowest goes first.
    struct QueuePosition: Comparable {
        /// 1 for a pod that follows others, and 0 otherwise.
        var follows: Int
        var rank: Int
        var memory: Int
        var cpu: Int
        var pod: Int

        static func < (left: Self, right: Self) -> Bool {
            (left.follows, left.rank, left.memory, left.cpu, left.pod) < (right.follows, right.rank, right.memory, right.cpu, right.pod)
        }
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

    /// The search for one pod's node.
    private struct Search {
        let pod: Int
        let requests: ComputeResources
        let checks: [Neighbors.Check]
        /// Whether any of the scenario's newest nodes is a candidate.
        let includesNewest: Bool
        var bestNode: Int?
        var bestScore = -Double.infinity
        /// The most specific obstacle so far.
        var obstacle = Obstacle.room
    }

    /// A node on which a pod fits after a preemption.
    private struct PreemptionOption {
        var node: Int
        var victims: [Int]
        /// All pods of a lower priority, or none if the pod fits without victims.
        var possibleVictims: [Int]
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
    /// The nodes to try in each zone once a suitable one is known. Half of a large roll's nodes are absent at any time, and passing them
    /// all for each pod would be quadratic.
    private static let searchLimit = 4 * sampleSize
    /// The score that an avoided node loses. Its taint outweighs any difference in room.
    private static let avoidancePenalty = 10.0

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
        for case (let pod, let node?) in places.enumerated() {
            loads[node].add(index.pods[pod], number: pod)
        }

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
        for node in lost {
            set(node, .closed, in: &scenario)
        }
        for pod in evicted {
            guard let node = places[pod] else { continue }
            neighbors.evict(pod, from: node, in: &scenario.changes)
        }

        let positioned = requests.map { (position: queuePosition(of: $0.pod, luck: luck), request: $0) }
        var queue = ArraySlice(positioned.sorted { $0.position < $1.position }.map(\.request))
        var outcome = Outcome()
        var refused: [Siblings: Obstacle] = [:]
        while let next = queue.popFirst() {
            let pod = pods[next.pod]
            let allowed = candidates(for: pod, volumes: next.volumes).all
            let shape = Shape(candidates: allowed.id, requests: pod.requests)
            let siblings = Siblings(shape: shape, namespace: pod.namespace, controller: pod.controller?.name)
            if let known = refused[siblings] {
                outcome.obstacles[next.pod] = known
                continue
            }

            guard let found = place(next, in: &scenario) else { continue }
            if let preemption = preempt(for: next, sampling: Self.preemptionSampleSize, in: &scenario) {
                outcome.preemptions.append(preemption)
                queue += preemption.victims.compactMap(request)
                continue
            }

            let areAllLost = allowed.zones.joined().allSatisfy { lost.contains($0) }
            let obstacle = areAllLost ? .selection : found
            refused[siblings] = obstacle
            outcome.obstacles[next.pod] = obstacle
        }
        return outcome
    }

    /// Evicted pods reach the scheduler one by one, so with bad luck a high priority doesn't put them first.
    func queuePosition(of pod: Int, luck: Luck?) -> QueuePosition {
        var position = queuePosition(of: pod)
        guard let luck else { return position }
        if luck.placesLargeFirst {
            position.memory = -position.memory
            position.cpu = -position.cpu
        } else {
            position.rank = -position.rank
        }
        return position
    }

    /// Pods that follow others come last. The real order within a priority is chance, and small pods first is the unlucky one.
    private func queuePosition(of pod: Int) -> QueuePosition {
        let followsOthers = pods[pod].traits?.rules?.affinity.isEmpty == false
        let requests = pods[pod].requests
        return QueuePosition(
            follows: followsOthers ? 1 : 0, rank: -pods[pod].priority, memory: requests.memory, cpu: requests.milliCPUs, pod: pod)
    }

    private mutating func candidates(for pod: PodObservation, volumes: [Int]) -> (all: Candidates, withRoom: [[Int]]) {
        let selection = Selection(placement: pod.placement, volumes: volumes)
        var all = selections[selection] ?? Candidates(id: selections.count, zones: zones(allowedBy: selection))
        if let known = all.withRoom[pod.requests] {
            return (all, known)
        }

        let withRoom = all.zones.map { zone in
            zone.filter { fits(pod.requests, on: $0, besides: loads[$0]) }
        }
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
        guard isOpen[node] else { return false }
        let mountsVolumes = selection.volumes.allSatisfy { reaches[$0].contains(node) }
        return mountsVolumes && selection.placement.allows(labels: nodes[node].labels, taints: nodes[node].taints)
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
        var search = Search(pod: pod, requests: shape.requests, checks: checks, includesNewest: !newest.isEmpty)
        scenario.turn += Self.sampleSize

        // Each of the newest nodes counts as a zone with a negative number, so that the real zones keep theirs.
        let zones = onlyOnNewest ? newest : newest + withRoom
        for (number, zone) in zip((-newest.count)..., zones) {
            guard scenario.fullZones[shape]?.contains(number) != true else { continue }
            let mayHaveRoom = sample(zone, for: &search, in: scenario)
            if !mayHaveRoom {
                scenario.fullZones[shape, default: []].insert(number)
            }
        }

        guard let node = search.bestNode else { return search.obstacle }
        if !isTrial {
            add(pod, to: node, in: &scenario)
        }
        return nil
    }

    /// Compares a few of the zone's suitable nodes with the best so far. Returns false if no node of the zone has room.
    private func sample(_ zone: [Int], for search: inout Search, in scenario: Scenario) -> Bool {
        var suitable = 0
        var hasRoom = false
        for offset in zone.indices {
            if offset == Self.searchLimit, search.includesNewest, search.bestNode != nil {
                return true
            }

            let node = zone[(scenario.turn + offset) % zone.count]
            guard scenario.takesPods(node) else { continue }
            guard let left = room(for: search.requests, on: node, besides: scenario.loads[node] ?? loads[node]) else { continue }
            hasRoom = true

            if let found = conflict(of: search.pod, on: node, checks: search.checks, in: scenario) {
                if found.kind.rawValue > search.obstacle.rawValue {
                    search.obstacle = found.kind
                }
                if found.coversZone {
                    break
                }
                continue
            }

            var score = scenario.packs ? -left : left
            if scenario.statuses[node] == .avoided {
                score -= Self.avoidancePenalty
            }
            if score > search.bestScore {
                search.bestNode = node
                search.bestScore = score
            }
            suitable += 1
            if suitable == Self.sampleSize {
                break
            }
        }
        return hasRoom
    }

    /// Places the pod where it fits without pods of a lower priority. Returns nil if there is no such node.
    mutating func preempt(for request: Request, sampling limit: Int = sampleSize, in scenario: inout Scenario) -> Preemption? {
        guard mayPreempt(request.pod) else { return nil }
        let pod = pods[request.pod]
        let checks = neighbors.checks(for: request.pod, after: scenario.changes)
        let allowed = candidates(for: pod, volumes: request.volumes).all
        var options: [PreemptionOption] = []
        for node in allowed.zones.joined() where scenario.takesPods(node) {
            guard options.count < limit else { break }
            guard conflict(of: request.pod, on: node, checks: checks, in: scenario) == nil else { continue }
            if let option = preemptionOption(for: pod, on: node, in: scenario) {
                options.append(option)
            }
        }

        guard let chosen = options.min(by: { $0.victims.count < $1.victims.count }) else { return nil }
        for victim in chosen.victims {
            remove(victim, from: chosen.node, in: &scenario)
        }
        add(request.pod, to: chosen.node, in: &scenario)

        let alternatives = options.map { option in
            option.possibleVictims.filter { pods[$0].requests != .zero || option.victims.contains($0) }
        }
        return Preemption(pod: request.pod, victims: chosen.victims, alternatives: alternatives)
    }

    /// Takes pods of a lower priority off the node until the pod fits. Returns nil if it never does.
    private func preemptionOption(for pod: PodObservation, on node: Int, in scenario: Scenario) -> PreemptionOption? {
        var load = scenario.loads[node] ?? loads[node]
        var lower = load.pods.filter { pods[$0].priority < pod.priority }
        lower.sort { queuePosition(of: $0) > queuePosition(of: $1) }

        var victims: [Int] = []
        for other in lower where !fits(pod.requests, on: node, besides: load) {
            load.remove(pods[other], number: other)
            victims.append(other)
        }
        guard fits(pod.requests, on: node, besides: load) else { return nil }
        return PreemptionOption(node: node, victims: victims, possibleVictims: victims.isEmpty ? [] : lower)
    }

    func mayPreempt(_ pod: Int) -> Bool {
        pods[pod].priority > lowestPriority && pods[pod].traits?.rules?.neverPreempts != true
    }

    private func conflict(of pod: Int, on node: Int, checks: [Neighbors.Check], in scenario: Scenario) -> Conflict? {
        if let found = neighbors.conflict(of: pod, on: node, checks: checks, after: scenario.changes) {
            return found
        }

        let takenPorts = (scenario.loads[node] ?? loads[node]).ports
        let wantedPorts = pods[pod].traits?.rules?.hostPorts ?? []
        return takenPorts.isDisjoint(with: wantedPorts) ? nil : Conflict(kind: .hostPort, coversZone: false)
    }

    private func fits(_ requests: ComputeResources, on node: Int, besides load: Load) -> Bool {
        room(for: requests, on: node, besides: load) != nil
    }

    /// Returns a score that grows with the room that the node has left after adding a pod, or nil if the pod doesn't fit.
    private func room(for requests: ComputeResources, on node: Int, besides load: Load) -> Double? {
        let podLimit = nodes[node].podLimit ?? Int.max
        guard load.pods.count < podLimit else { return nil }
        guard let allocatable = nodes[node].allocatable else { return 0 }

        let left = allocatable - load.requests - requests
        // The scheduler doesn't check a resource that the pod doesn't request.
        guard requests.milliCPUs == 0 || left.milliCPUs >= 0 else { return nil }
        guard requests.memory == 0 || left.memory >= 0 else { return nil }

        let cpuShare = Double(left.milliCPUs) / Double(max(1, allocatable.milliCPUs))
        let memoryShare = Double(left.memory) / Double(max(1, allocatable.memory))
        return cpuShare + memoryShare
    }
}

extension PodObservation {
    var requests: ComputeResources { traits?.requests ?? .zero }
}
