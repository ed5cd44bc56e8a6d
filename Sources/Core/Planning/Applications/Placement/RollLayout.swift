import ClusterModel

/// Every node that exists at some time during a plan, with the pods that it starts with. Pods and nodes are positions in its lists.
/// A node that is changed in place appears twice: before and after.
struct RollLayout {
    struct Turn {
        var drained: Int
        /// The replacement that is in service before the drain.
        var surge: Int?
        /// The node that takes the place of the drained one afterwards.
        var successor: Int?
    }

    /// The nodes that remain, followed by those that are drained.
    private(set) var nodes: [Destinations.Node]
    let remaining: Range<Int>
    private(set) var turns: [Turn] = []
    private(set) var pods: [PodObservation] = []
    private(set) var places: [Int?] = []
    /// The pods that DaemonSets will create on new and changed nodes.
    private(set) var arrivingDaemons = 0..<0
    /// Whether a command waits for each pod's replacement.
    private(set) var isProtected: [Bool] = []
    /// The sets of nodes that can mount a volume, and those of each pod's volumes.
    private(set) var reaches: [Set<Int>] = []
    private(set) var volumes: [[Int]] = []

    /// - Parameter ignored: applications whose outage has another cause than room.
    init(_ input: ForecastInput, destinations: Destinations, ignoring ignored: Set<Application>) {
        nodes = destinations.nodes
        remaining = nodes.indices
        addTurns(input)
        // A drained node comes after its changed self, and has the pods.
        let numbers = Dictionary(nodes.enumerated().map { ($1.model.name, $0) }, uniquingKeysWith: { $1 })
        let down = input.seen.machines(of: input.state) { !$0.isInService }
        // Placeholders give way to every other pod.
        for pod in input.pods where !pod.isPlaceholder {
            let place = numbers[pod.node ?? ""]
            guard place != nil || pod.isMovable else { continue }
            let isWatched = pod.application.map { !$0.isDaemonSet && !ignored.contains($0) } == true && !input.isExempt(pod)
            add(pod, on: place, isProtected: isWatched && pod.isServing && place != nil && !down.contains(pod.node ?? ""))
        }
        let observed = pods.count
        addDaemons(of: input.pods, to: remaining.filter { nodes[$0].isNew || numbers[nodes[$0].model.name] != $0 })
        arrivingDaemons = observed..<pods.count
        reaches = destinations.reaches(among: nodes)
        volumes = pods.map(destinations.volumes.groups)
    }

    func request(_ pod: Int) -> Rescheduler.Request { Rescheduler.Request(pod: pod, volumes: volumes[pod]) }

    /// Returns the remaining nodes that the pod's selectors, tolerations and volumes allow.
    func destinations(of pod: Int) -> [Int] {
        let placement = pods[pod].placement
        return remaining.filter { node in
            volumes[pod].allSatisfy { reaches[$0].contains(node) }
                && placement.allows(labels: nodes[node].model.labels, taints: nodes[node].model.taints)
        }
    }

    private mutating func add(_ pod: PodObservation, on node: Int?, isProtected: Bool) {
        pods.append(pod)
        places.append(node)
        self.isProtected.append(isProtected)
    }

    private mutating func addTurns(_ input: ForecastInput) {
        let observed = input.seen.cluster.nodes.keyed(by: \.name)
        let byPlace = Dictionary(nodes.enumerated().map { ($1.place, $0) }, uniquingKeysWith: { first, _ in first })
        let replacements = Dictionary(input.plan.newMachines.map { ($0.replaces, $0.name) }, uniquingKeysWith: { first, _ in first })
        for step in input.plan.steps where step.action.name == .drainNode {
            guard let node = observed[step.machineName] else { continue }
            turns.append(Turn(drained: nodes.count, surge: replacements[node.name].flatMap { byPlace[$0] }, successor: byPlace[node.name]))
            nodes.append(
                Destinations.Node(model: node, place: node.name, isOpen: node.takesPods, machine: input.state.machines[node.name]?.design))
        }
    }

    private mutating func addDaemons(of observed: [PodObservation], to newNodes: [Int]) {
        for (_, all) in observed.filter({ !$0.isMovable }).byApplication.sorted(by: { $0.key < $1.key }) {
            guard var daemon = all.first(where: \.isServing) ?? all.first, !daemon.isPlaceholder else { continue }
            // The controller replaces a pod's node affinity with its node's name, so only the pools that have its pods show the original.
            let hosts = Set(all.compactMap(\.node))
            let pools = Set(nodes.filter { hosts.contains($0.model.name) }.map(\.machine?.pool))
            daemon.traits?.placement.affinity = []
            for number in newNodes where pools.contains(nodes[number].machine?.pool) {
                let node = nodes[number].model
                if daemon.placement.allows(labels: node.labels, taints: node.taints) { add(daemon, on: number, isProtected: false) }
            }
        }
    }
}

extension PodObservation {
    /// Whether a controller creates the pod again on another node.
    var isMovable: Bool { controller != nil && !isMirror && controller?.kind != "DaemonSet" }
}
