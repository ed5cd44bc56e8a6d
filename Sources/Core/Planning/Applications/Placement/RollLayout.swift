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

        /// Whether no node takes the place of the drained one.
        var isSurplus: Bool { surge == nil && successor == nil }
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
        let named = nodes.enumerated().map { number, node in (node.model.name, number) }
        let numbers = Dictionary(named, uniquingKeysWith: { _, last in last })
        addObservedPods(input, nodeNumbers: numbers, ignoring: ignored)

        let observedCount = pods.count
        let newOrChanged = remaining.filter { nodes[$0].isNew || numbers[nodes[$0].model.name] != $0 }
        addDaemons(of: input.pods, to: newOrChanged)
        arrivingDaemons = observedCount..<pods.count

        reaches = destinations.reaches(among: nodes)
        volumes = pods.map(destinations.volumes.groups)
    }

    func request(_ pod: Int) -> Rescheduler.Request { Rescheduler.Request(pod: pod, volumes: volumes[pod]) }

    /// Returns the remaining nodes that the pod's selectors, tolerations and volumes allow.
    func destinations(of pod: Int) -> [Int] {
        let placement = pods[pod].placement
        return remaining.filter { node in
            let mountsVolumes = volumes[pod].allSatisfy { reaches[$0].contains(node) }
            return mountsVolumes && placement.allows(labels: nodes[node].model.labels, taints: nodes[node].model.taints)
        }
    }

    private mutating func add(_ pod: PodObservation, on node: Int?, isProtected: Bool) {
        pods.append(pod)
        places.append(node)
        self.isProtected.append(isProtected)
    }

    private mutating func addTurns(_ input: ForecastInput) {
        let observed = input.seen.cluster.nodes.keyed(by: \.name)
        let placed = nodes.enumerated().map { number, node in (node.place, number) }
        let byPlace = Dictionary(placed, uniquingKeysWith: { first, _ in first })
        let replacements = Dictionary(input.plan.newMachines.map { ($0.replaces, $0.name) }, uniquingKeysWith: { first, _ in first })

        for step in input.plan.steps where step.action.name == .drainNode {
            guard let node = observed[step.machineName] else { continue }
            let surge = replacements[node.name].flatMap { byPlace[$0] }
            turns.append(Turn(drained: nodes.count, surge: surge, successor: byPlace[node.name]))

            let machine = input.state.machines[node.name]?.definition
            nodes.append(Destinations.Node(model: node, place: node.name, isOpen: node.takesPods, machine: machine))
        }
    }

    private mutating func addObservedPods(_ input: ForecastInput, nodeNumbers: [String: Int], ignoring ignored: Set<Application>) {
        let down = input.seen.machines(of: input.state) { !$0.isInService }
        func isWatched(_ pod: PodObservation) -> Bool {
            guard let application = pod.application, !application.isDaemonSet else { return false }
            return !ignored.contains(application) && !input.isExempt(pod)
        }

        // Placeholders give way to every other pod.
        for pod in input.pods where !pod.isPlaceholder {
            if let node = nodeNumbers[pod.node ?? ""] {
                let isAvailable = pod.isServing && !down.contains(pod.node ?? "")
                add(pod, on: node, isProtected: isAvailable && isWatched(pod))
            } else if pod.isMovable {
                add(pod, on: nil, isProtected: false)
            }
        }
    }

    private mutating func addDaemons(of observed: [PodObservation], to newNodes: [Int]) {
        let daemonSets = observed.filter { !$0.isMovable }.byApplication
        for (_, members) in daemonSets.sorted(by: { $0.key < $1.key }) {
            guard var daemon = members.first(where: \.isServing) ?? members.first, !daemon.isPlaceholder else { continue }

            // The controller replaces a pod's node affinity with its node's name, so only the pools that have its pods show the original.
            let hosts = Set(members.compactMap(\.node))
            let pools = Set(nodes.filter { hosts.contains($0.model.name) }.map(\.machine?.pool))
            daemon.traits?.placement.affinity = []

            for number in newNodes where pools.contains(nodes[number].machine?.pool) {
                let node = nodes[number].model
                if daemon.placement.allows(labels: node.labels, taints: node.taints) {
                    add(daemon, on: number, isProtected: false)
                }
            }
        }
    }
}

extension PodObservation {
    /// Whether a controller creates the pod again on another node.
    var isMovable: Bool { controller != nil && !isMirror && controller?.kind != "DaemonSet" }
}
