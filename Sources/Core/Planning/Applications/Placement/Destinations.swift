import Bootstrap
public import ClusterModel

/// The nodes that exist once a plan has been applied.
struct Destinations {
    /// The nodes that can take one pod.
    enum Choice: Equatable {
        case none
        /// - Parameter isAvoidable: whether another node could take the pod, if it were ready and not cordoned.
        case only(String, isAvoidable: Bool)
        case several
    }

    struct Node {
        /// The node as it will be. Its resources are nil if they are unknown.
        var model: NodeObservation
        /// The name of the node, or of the one that is deleted to make way for it.
        var place: String
        var isOpen: Bool
        var isNew = false
        /// Nil before `equip`, and for a node that Slipway doesn't manage.
        var machine: DesiredMachine?
    }

    private struct Key: Hashable {
        var placement: PodPlacement
        var volumes: [Int]
    }

    static let architectureLabel = "kubernetes.io/arch"
    static let hostnameLabel = "kubernetes.io/hostname"

    var nodes: [Node] = []
    private let zones: [String: String]
    let volumes: VolumeGroups
    /// The `reaches(among:)` of the plan's own nodes.
    private var reaches: [Set<Int>] = []
    private var cache: [Key: Choice] = [:]

    init(after plan: Plan, seen: Observation) {
        let observed = seen.cluster.nodes.keyed(by: \.name)
        let designs = plan.admissions
        let deleted = plan.targets(of: .deleteNode).subtracting(designs.keys)
        let stopped = Set(seen.cloud.machines.filter { $0.status != .running }.map(\.name))
        zones = observed.compactMapValues { $0.labels[DesiredNodes.zoneLabel] }
        volumes = VolumeGroups((seen.cluster.workload?.boundVolumes ?? []).applying(plan.volumeMoves ?? []))
        for node in seen.cluster.nodes where !deleted.contains(node.name) {
            let design = designs[node.name]
            let staleTaints = design?.staleTaints(on: node) ?? []
            // Kubernetes derives its own taints from the node's condition.
            let taints = node.taints.filter {
                !$0.key.hasPrefix("node.kubernetes.io/") && $0 != DesiredNode.startupTaint && !staleTaints.contains($0)
            }
            let isCordonedByHand = node.unschedulable && node.annotations[DesiredNode.cordonAnnotation] == nil
            var model = node
            model.labels = design.map { NodeChange(of: node, to: $0).labels } ?? node.labels
            model.taints = taints + (design?.taints ?? [])
            nodes.append(
                Node(
                    model: model, place: node.name,
                    isOpen: !isCordonedByHand && (design != nil || node.isServing && !stopped.contains(node.name))))
        }
        let replaced = Dictionary(plan.newMachines.map { ($0.name, $0.replaces) }, uniquingKeysWith: { first, _ in first })
        let predecessors = Dictionary(plan.lateSuccessors.map { ($0.value, $0.key) }, uniquingKeysWith: { first, _ in first })
        let common = (seen.cluster.nodes.first?.labels ?? [:]).filter { ["kubernetes.io/os", Self.architectureLabel].contains($0.key) }
        for (name, design) in designs.sorted(by: { $0.key < $1.key }) where observed[name] == nil {
            // Kubelet and controllers add labels that the plan doesn't know, most likely those of the node that is replaced.
            var labels = (replaced[name] ?? nil).flatMap { observed[$0]?.labels } ?? common
            labels[Self.hostnameLabel] = name
            let model = NodeObservation(name: name, labels: labels.merging(design.labels) { $1 }, taints: design.taints)
            nodes.append(Node(model: model, place: predecessors[name] ?? name, isOpen: true, isNew: true))
        }
        reaches = reaches(among: nodes)
    }

    /// Gives the new and resized nodes their resources and architecture. A running node of the same pool and type is the best model.
    /// Otherwise the type's nominal size is, which is a little more than a real machine has.
    mutating func equip(_ input: ForecastInput) {
        let changed = input.changedMachines.keyed(by: \.name)
        let samples = input.samples
        for (index, node) in nodes.enumerated() {
            guard let machine = changed[node.model.name] ?? input.state.machines[node.model.name]?.design else { continue }
            nodes[index].machine = machine
            // Each host has a size of its own.
            guard node.isNew || changed[machine.name] != nil, machine.host == nil else { continue }
            let sample = samples[machine.pool]?[machine.instanceType]
            let hardware = input.hardware[machine.instanceType]
            let settings = KubeletAdmission(of: machine, in: input.spec)
            let nominal = hardware?.type.allocatable(machine.role, sharesHost: input.spec.cloud.provider.traits.sharesHost)
            var model = node.model
            model.capacity = sample?.capacity ?? hardware?.type.resources
            model.allocatable = settings.room(on: model) ?? sample?.allocatable ?? nominal
            model.podLimit = settings.podLimit(of: model)?.count ?? 110
            if let architecture = sample?.labels[Self.architectureLabel] ?? hardware?.architecture.rawValue {
                model.labels[Self.architectureLabel] = architecture
                model.labels["beta.\(Self.architectureLabel)"] = architecture
            }
            nodes[index].model = model
        }
    }

    /// Returns the nodes that the pod's selectors, tolerations and volumes allow, whether or not they have room.
    mutating func choice(for pod: PodObservation) -> Choice {
        let key = Key(placement: pod.placement, volumes: volumes.groups(of: pod))
        if let known = cache[key] { return known }
        var open: [String] = []
        var isAvoidable = false
        for number in key.volumes.first.map({ reaches[$0].sorted() }) ?? Array(nodes.indices) where open.count < 2 {
            let node = nodes[number]
            guard key.volumes.allSatisfy({ reaches[$0].contains(number) }),
                key.placement.allows(labels: node.model.labels, taints: node.model.taints)
            else { continue }
            if node.isOpen { open.append(node.place) } else { isAvoidable = true }
        }
        let choice: Choice = open.count > 1 ? .several : open.first.map { .only($0, isAvoidable: isAvoidable) } ?? .none
        cache[key] = choice
        return choice
    }

    /// Returns the positions of the nodes that can mount each group of volumes. A new node can mount the disks of its zone, and the
    /// volumes that are moved to it.
    func reaches(among nodes: [Node]) -> [Set<Int>] {
        let existing = Dictionary(grouping: nodes.indices.filter { !nodes[$0].isNew }) { nodes[$0].place }
        let new = Dictionary(grouping: nodes.indices.filter { nodes[$0].isNew }) { nodes[$0].model.labels[DesiredNodes.zoneLabel] }
        let newByName = Dictionary(grouping: nodes.indices.filter { nodes[$0].isNew }) { nodes[$0].model.name }
        return volumes.all.indices.map { group in
            let names = volumes.nodes(of: group)
            let arriving: [Int] =
                volumes.isOfMachine(group) ? names.flatMap { newByName[$0] ?? [] } : Set(names.map { zones[$0] }).flatMap { new[$0] ?? [] }
            return Set(names.flatMap { existing[$0] ?? [] }).union(arriving)
        }
    }
}

extension Plan {
    /// The desired node of each machine that the plan admits.
    var admissions: [String: DesiredNode] {
        steps.reduce(into: [:]) { designs, step in
            if case .cluster(.admitNode(let design)) = step.action { designs[step.address.name] = design }
        }
    }

    /// The replacements that are created only after their machine is deleted, by the name of that machine.
    public var lateSuccessors: [String: String] {
        steps.reduce(into: [:]) { successors, step in
            guard case .cloud(.createMachine(let design)) = step.action, let old = design.replaces,
                step.after.contains(Step.id(Address(.machine, old), .deleteMachine))
            else { return }
            successors[old] = design.name
        }
    }
}
