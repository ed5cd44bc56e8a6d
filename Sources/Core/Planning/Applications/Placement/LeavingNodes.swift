import ClusterModel

/// The working nodes that a plan deletes. Until their own drain, they take the pods that have nowhere else to go.
struct LeavingNodes {
    private let plan: Plan
    private let nodes: [Destinations.Node]
    private let volumes: VolumeGroups
    private let reaches: [Set<Int>]
    /// For each node that was asked about, the positions of the leaving nodes that are cordoned only after its drain.
    private var stillOpen: [String: [Int]] = [:]

    init(of plan: Plan, seen: Observation, destinations: Destinations) {
        let leaving = plan.targets(of: .deleteMachine).intersection(seen.machines(where: \.isWorking))
        let open = seen.cluster.nodes.filter { leaving.contains($0.name) && $0.takesPods }
        self.plan = plan
        nodes = open.map { Destinations.Node(model: $0, place: $0.name, isOpen: true) }
        volumes = destinations.volumes
        reaches = destinations.reaches(among: nodes)
    }

    /// Returns whether the pod's selectors, tolerations and volumes allow a leaving node that is open throughout the other node's drain.
    mutating func canTake(_ pod: PodObservation, whileDraining other: String) -> Bool {
        let groups = volumes.groups(of: pod)
        func allowsPod(_ number: Int) -> Bool {
            let node = nodes[number].model
            let mountsVolumes = groups.allSatisfy { reaches[$0].contains(number) }
            return mountsVolumes && pod.placement.allows(labels: node.labels, taints: node.taints)
        }

        // Each node may have an application of its own, and walking the plan for all of them would be quadratic.
        guard nodes.indices.contains(where: allowsPod) else { return false }
        let open = stillOpen[other] ?? nodesCordoned(afterDrainOf: other)
        stillOpen[other] = open
        return open.contains(where: allowsPod)
    }

    private func nodesCordoned(afterDrainOf other: String) -> [Int] {
        var dependents: [String: [String]] = [:]
        for step in plan.steps {
            for id in step.after {
                dependents[id, default: []].append(step.id)
            }
        }

        var later: Set<String> = []
        var unvisited = [Step.id(Address(.node, other), .drainNode)]
        while let id = unvisited.popLast() {
            for dependent in dependents[id] ?? [] where later.insert(dependent).inserted {
                unvisited.append(dependent)
            }
        }
        return nodes.indices.filter { later.contains(Step.id(Address(.node, nodes[$0].place), .cordonNode)) }
    }
}
