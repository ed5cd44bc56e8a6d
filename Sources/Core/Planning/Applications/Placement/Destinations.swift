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
    /// Kubelet's default for `maxPods`.
    private static let defaultPodLimit = 110

    var nodes: [Node] = []
    private let zones: [String: String]
    let volumes: VolumeGroups
    /// The `reaches(among:)` of the plan's own nodes.
    private var reaches: [Set<Int>] = []
    private var cache: [Key: Choice] = [:]

    init(after plan: Plan, seen: Observation) {
        let observed = seen.cluster.nodes.keyed(by: \.name)
        let definitions = plan.admissions
        let deleted = plan.targets(of: .deleteNode).subtracting(definitions.keys)
        let stopped = Set(seen.cloud.machines.filter { $0.status != .running }.map(\.name))
        zones = observed.compactMapValues { $0.labels[DesiredNodes.zoneLabel] }
        let boundVolumes = seen.cluster.workload?.boundVolumes ?? []
        volumes = VolumeGroups(boundVolumes.applying(plan.volumeMoves ?? []))

        for node in seen.cluster.nodes where !deleted.contains(node.name) {
            nodes.append(Self.keptNode(node, definition: definitions[node.name], isStopped: stopped.contains(node.name)))
        }

        let replaced = Dictionary(plan.newMachines.map { ($0.name, $0.replaces) }, uniquingKeysWith: { first, _ in first })
        let predecessors = Dictionary(plan.lateSuccessors.map { ($0.value, $0.key) }, uniquingKeysWith: { first, _ in first })
        let sampleLabels = seen.cluster.nodes.first?.labels ?? [:]
        let commonLabels = sampleLabels.filter { ["kubernetes.io/os", Self.architectureLabel].contains($0.key) }
        for (name, definition) in definitions.sorted(by: { $0.key < $1.key }) where observed[name] == nil {
            // Kubelet and controllers add labels that the plan doesn't know, most likely those of the node that is replaced.
            let replacedName: String? = replaced[name] ?? nil
            var labels = replacedName.flatMap { observed[$0]?.labels } ?? commonLabels
            labels[Self.hostnameLabel] = name
            labels.merge(definition.labels) { _, defined in defined }

            let model = NodeObservation(name: name, labels: labels, taints: definition.taints)
            nodes.append(Node(model: model, place: predecessors[name] ?? name, isOpen: true, isNew: true))
        }
        reaches = reaches(among: nodes)
    }

    /// - Parameter definition: nil unless the plan admits the node again.
    private static func keptNode(_ node: NodeObservation, definition: DesiredNode?, isStopped: Bool) -> Node {
        let staleTaints = definition?.staleTaints(on: node) ?? []
        let lastingTaints = node.taints.filter { taint in
            // Kubernetes derives its own taints from the node's condition.
            let isTemporary = taint.key.hasPrefix("node.kubernetes.io/") || taint == DesiredNode.startupTaint
            return !isTemporary && !staleTaints.contains(taint)
        }
        var model = node
        model.labels = definition.map { NodeChange(of: node, to: $0).labels } ?? node.labels
        model.taints = lastingTaints + (definition?.taints ?? [])

        let isCordonedByHand = node.unschedulable && node.annotations[DesiredNode.cordonAnnotation] == nil
        let willServe = definition != nil || (node.isServing && !isStopped)
        return Node(model: model, place: node.name, isOpen: willServe && !isCordonedByHand)
    }

    /// Gives the new and resized nodes their resources and architecture. A running node of the same pool and type is the best model.
    /// Otherwise the type's nominal size is, which is a little more than a real machine has.
    mutating func equip(_ input: ForecastInput) {
        let changed = input.changedMachines.keyed(by: \.name)
        let samples = input.samples
        for (index, node) in nodes.enumerated() {
            guard let machine = changed[node.model.name] ?? input.state.machines[node.model.name]?.definition else { continue }
            nodes[index].machine = machine

            let isNewOrResized = node.isNew || changed[machine.name] != nil
            // Each host has a size of its own.
            guard isNewOrResized, machine.host == nil else { continue }

            let sample = samples[machine.pool]?[machine.instanceType]
            let hardware = input.hardware[machine.instanceType]
            let settings = KubeletAdmission(of: machine, in: input.spec)
            let nominal = hardware?.type.allocatable(machine.role, sharesHost: input.spec.cloud.provider.traits.sharesHost)

            var model = node.model
            model.capacity = sample?.capacity ?? hardware?.type.resources
            model.allocatable = settings.room(on: model) ?? sample?.allocatable ?? nominal
            model.podLimit = settings.podLimit(of: model)?.count ?? Self.defaultPodLimit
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
        if let known = cache[key] {
            return known
        }

        let choice = findChoice(for: key)
        cache[key] = choice
        return choice
    }

    private func findChoice(for key: Key) -> Choice {
        let candidates = key.volumes.first.map { reaches[$0].sorted() } ?? Array(nodes.indices)
        var onlyPlace: String?
        var isAvoidable = false
        for number in candidates {
            let node = nodes[number]
            guard key.volumes.allSatisfy({ reaches[$0].contains(number) }) else { continue }
            guard key.placement.allows(labels: node.model.labels, taints: node.model.taints) else { continue }

            if !node.isOpen {
                isAvoidable = true
            } else if onlyPlace == nil {
                onlyPlace = node.place
            } else {
                return .several
            }
        }
        guard let onlyPlace else { return .none }
        return .only(onlyPlace, isAvoidable: isAvoidable)
    }

    /// Returns the positions of the nodes that can mount each group of volumes. A new node can mount the disks of its zone, and the
    /// volumes that are moved to it.
    func reaches(among nodes: [Node]) -> [Set<Int>] {
        let existing = nodes.indices.filter { !nodes[$0].isNew }
        let new = nodes.indices.filter { nodes[$0].isNew }
        let existingByPlace = Dictionary(grouping: existing) { nodes[$0].place }
        let newByZone = Dictionary(grouping: new) { nodes[$0].model.labels[DesiredNodes.zoneLabel] }
        let newByName = Dictionary(grouping: new) { nodes[$0].model.name }

        return volumes.all.indices.map { group in
            let names = volumes.nodes(of: group)
            let staying = names.flatMap { existingByPlace[$0] ?? [] }
            let arriving: [Int]
            if volumes.isOfMachine(group) {
                arriving = names.flatMap { newByName[$0] ?? [] }
            } else {
                let volumeZones = Set(names.map { zones[$0] })
                arriving = volumeZones.flatMap { newByZone[$0] ?? [] }
            }
            return Set(staying).union(arriving)
        }
    }
}

extension Plan {
    /// The desired node of each machine that the plan admits.
    var admissions: [String: DesiredNode] {
        steps.reduce(into: [:]) { definitions, step in
            if case .cluster(.admitNode(let definition)) = step.action {
                definitions[step.address.name] = definition
            }
        }
    }

    /// The replacements that are created only after their machine is deleted, by the name of that machine.
    public var lateSuccessors: [String: String] {
        steps.reduce(into: [:]) { successors, step in
            guard case .cloud(.createMachine(let definition)) = step.action, let old = definition.replaces else { return }
            let deletion = Step.id(Address(.machine, old), .deleteMachine)
            guard step.after.contains(deletion) else { return }
            successors[old] = definition.name
        }
    }
}
