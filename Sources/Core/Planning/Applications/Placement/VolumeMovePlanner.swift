public import ClusterModel

/// Chooses the machine that each volume moves to. It needs the pods' placement rules, which the planner doesn't get.
public struct VolumeMovePlanner {
    /// Volumes of one machine, and the pods that use any of them.
    private struct Group {
        var volumes: [VolumeMove.Volume]
        var pods: [PodObservation]

        var claims: Set<String> { Set(volumes.map(\.claim)) }
    }

    private let plan: Plan
    private let pods: [PodObservation]
    private let nodes: [Destinations.Node]
    private let machines: [String: DesiredMachine]
    private let steps: [String: Step]
    /// The volumes, with the moves so far applied.
    private var volumes: [BoundVolume]

    /// Returns the moves of the plan's drains, without their sizes.
    /// - Parameter stages: the plans that `plan` combines, if it stands for a whole command. The first one's moves are kept.
    /// - Throws: `.refused` if a volume has no machine to go to.
    public static func moves(of plan: Plan, combining stages: [Plan], seen: Observation, state: ClusterState) throws -> [VolumeMove] {
        var moves = stages.first?.volumeMoves ?? []
        guard plan.steps.contains(where: \.movesVolumes) else { return moves }
        var planner = VolumeMovePlanner(plan, seen: seen, state: state, after: moves)
        var earlier = Set((stages.first?.steps ?? []).map(\.id))
        let unplanned = stages.isEmpty ? [plan] : Array(stages.dropFirst())
        for stage in unplanned {
            for drain in stage.steps where drain.movesVolumes {
                moves += try planner.moves(of: drain, after: earlier)
            }
            earlier.formUnion(stage.steps.map(\.id))
        }
        return moves
    }

    private init(_ plan: Plan, seen: Observation, state: ClusterState, after moves: [VolumeMove]) {
        self.plan = plan
        pods = (seen.cluster.workload?.pods ?? []).filter { $0.claims != nil && !$0.isFinished }
        let isDown = seen.machines { !$0.isWorking }.subtracting(plan.admissions.keys)
        nodes = Destinations(after: plan, seen: seen).nodes.filter { $0.isOpen && !isDown.contains($0.model.name) }
        machines = (state.machines.values.map(\.definition) + plan.newMachines).keyed(by: \.name)
        steps = plan.steps.keyed(by: \.id)
        volumes = (seen.cluster.workload?.boundVolumes ?? []).applying(moves)
    }

    /// - Parameter earlier: the steps of earlier stages.
    private mutating func moves(of drain: Step, after earlier: Set<String>) throws -> [VolumeMove] {
        let source = drain.machineName
        let groups = groups(on: source)
        guard !groups.isEmpty else { return [] }
        let candidates = candidates(for: source, finished: earlier.union(predecessors(of: drain)))
        return try groups.map { group in
            let destination = try destination(of: group, from: source, among: candidates)
            let move = VolumeMove(from: source, to: destination, volumes: group.volumes, pods: group.pods.map(\.title).sorted())
            volumes = volumes.applying([move])
            return move
        }
    }

    private func groups(on machine: String) -> [Group] {
        var groups: [Group] = []
        var unused: [String: [VolumeMove.Volume]] = [:]
        for bound in volumes.filter({ $0.nodes == [machine] }).sorted(byText: \.claimTitle) {
            guard let folder = bound.movableFolder else { continue }
            let volume = VolumeMove.Volume(name: folder.volume, claim: bound.claimTitle, path: folder.path)
            let users = pods.filter { $0.uses(anyOf: [volume.claim]) }
            guard !users.isEmpty else {
                unused[bound.namespace, default: []].append(volume)
                continue
            }
            func isRelated(_ group: Group) -> Bool { users.contains { $0.uses(anyOf: group.claims) } }
            let related = groups.filter(isRelated)
            groups.removeAll(where: isRelated)
            let allUsers = (related.flatMap(\.pods) + users).uniqued(by: \.uid)
            groups.append(Group(volumes: related.flatMap(\.volumes) + [volume], pods: allUsers))
        }
        // A later pod may need several of a namespace's unused volumes.
        return groups + unused.sorted { $0.key < $1.key }.map { Group(volumes: $0.value, pods: []) }
    }

    private func predecessors(of step: Step) -> Set<String> {
        var found = Set<String>()
        var open = step.after
        while let id = open.popLast() {
            if found.insert(id).inserted {
                open += steps[id]?.after ?? []
            }
        }
        return found
    }

    /// Returns the nodes that stay and are in service by then: the successor, then the pool's others, then the rest.
    private func candidates(for source: String, finished: Set<String>) -> [NodeObservation] {
        let available = nodes.filter { node in
            let admission = Step.id(Address(.node, node.model.name), .admitNode)
            let isServing = !node.isNew && node.model.isServing
            return machines[node.model.name] != nil && (isServing || finished.contains(admission))
        }
        let successor = successor(of: source)
        let pool = machines[source]?.pool
        let counts = Dictionary(volumes.filter(\.isOfMachine).flatMap(\.nodes).map { ($0, 1) }, uniquingKeysWith: +)
        func rank(_ name: String) -> (distance: Int, volumes: Int, name: String) {
            let distance = if name == successor { 0 } else if machines[name]?.pool == pool { 1 } else { 2 }
            return (distance, counts[name] ?? 0, name)
        }
        return available.map(\.model).sorted { rank($0.name) < rank($1.name) }
    }

    /// A host that an interrupted run has added replaces no machine by name, so the pool's newest are paired with those that leave.
    private func successor(of source: String) -> String? {
        if let successor = plan.turns?.first(where: { $0.machine == source })?.successor {
            return successor
        }
        let deleted = plan.targets(of: .deleteMachine)
        let pool = machines.values.filter { $0.pool == machines[source]?.pool }.sorted { $0.ordinal < $1.ordinal }.map(\.name)
        let leaving = pool.filter(deleted.contains)
        let newerThanAllLeaving = pool.reversed().prefix { !deleted.contains($0) }
        let newest = Array(newerThanAllLeaving.prefix(leaving.count).reversed())
        guard let position = leaving.firstIndex(of: source), position < newest.count else { return newest.last }
        return newest[position]
    }

    private func destination(of group: Group, from source: String, among candidates: [NodeObservation]) throws -> String {
        func refusal(_ cause: String, hint: Advice) -> SlipwayError {
            let claims = TerminalText.listed(group.volumes.map(\.claim), atMost: 3)
            return SlipwayError(
                .refused, at: Address(.node, source), doing: "planning the move of claim \(claims)", cause: cause, hint: hint)
        }
        if let pod = group.pods.first(where: \.returnsToCordonedNode) {
            throw refusal(
                "the pod \(pod.title) tolerates a cordon, so it could write to the old copy",
                hint: "stop its application for the move, or take away that toleration")
        }
        if let node = candidates.first(where: { obstacle(to: group, from: source, on: $0) == nil }) {
            return node.name
        }
        guard let first = candidates.first(where: { [.worker, machines[source]?.role].contains(machines[$0.name]?.role) }) else {
            throw refusal(
                "no other machine stays in service while \(source) is drained",
                hint: "add a machine, or let the new one join first with the pool's update.maxSurge")
        }
        let others = candidates.count > 1 ? ", and no other machine qualifies" : ""
        throw refusal(
            "\(obstacle(to: group, from: source, on: first) ?? "")\(others)", hint: "change the pod, or add a machine that can run it")
    }

    private func obstacle(to group: Group, from source: String, on node: NodeObservation) -> String? {
        let isOfOtherPool = machines[node.name]?.pool != machines[source]?.pool
        let isClosed = isOfOtherPool && !PodPlacement().allows(labels: [:], taints: node.taints)
        if group.pods.isEmpty, isClosed {
            return "\(node.name) has a taint that a later pod may not tolerate"
        }
        for pod in group.pods {
            guard pod.placement.allows(labels: node.labels, taints: node.taints) else {
                return "the node selector, affinity or tolerations of the pod \(pod.title) don't allow \(node.name)"
            }
            let others = pod.claimTitles.subtracting(group.claims)
            if let other = volumes.first(where: { others.contains($0.claimTitle) && $0.isOfMachine && !$0.nodes.contains(node.name) }) {
                return "the pod \(pod.title) also has the claim \(other.claim), whose volume can't be used on \(node.name)"
            }
        }
        for other in volumes.filter({ $0.nodes == [node.name] }).compactMap(\.folder) {
            let inner = other.path + "/"
            let outer = group.volumes.map { $0.path + "/" }
            if outer.contains(where: { $0.hasPrefix(inner) || inner.hasPrefix($0) }) {
                return "\(other.title) has \(TerminalText.clean(other.path)) on \(node.name)"
            }
        }
        return nil
    }
}

extension PodObservation {
    fileprivate var returnsToCordonedNode: Bool {
        let isTiedToNode = !isMovable && controller != nil
        return isTiedToNode || isMirror || toleratesCordon
    }
}

extension Step {
    fileprivate var movesVolumes: Bool {
        guard case .cluster(.drainNode(let options)) = action else { return false }
        return options.movesVolumes == true
    }
}

extension [BoundVolume] {
    /// Returns the volumes as they are after the moves.
    func applying(_ moves: [VolumeMove]) -> [BoundVolume] {
        guard !moves.isEmpty else { return self }
        let destinations = Dictionary(moves.flatMap { move in move.volumes.map { ($0.name, move.to) } }, uniquingKeysWith: { $1 })
        return map { volume in
            var volume = volume
            if let destination = volume.folder.flatMap({ destinations[$0.volume] }) {
                volume.nodes = [destination]
            }
            return volume
        }
    }
}
