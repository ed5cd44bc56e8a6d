import ClusterModel

/// Turns a rehearsal of the drains into outages, and finds the smallest count that avoids them.
struct RoomForecast {
    /// A proof reads all pods, and one is enough to refuse.
    private static let proofLimit = 20

    private let input: ForecastInput
    private let destinations: Destinations
    private let ignored: Set<Application>
    private let layout: RollLayout
    let findings: DrainRehearsal.Findings

    /// - Parameter ignored: applications whose outage has another cause than room.
    init(_ input: ForecastInput, destinations: Destinations, ignoring ignored: Set<Application>) {
        self.input = input
        self.destinations = destinations
        self.ignored = ignored
        layout = RollLayout(input, destinations: destinations, ignoring: ignored)
        findings = DrainRehearsal.findings(in: layout, input: input)
    }

    var outages: [Outage] {
        let broken = input.seen.machines(of: input.state, where: \.isBroken)
        let isRepair = layout.turns.allSatisfy { broken.contains(layout.nodes[$0.drained].place) }
        let changed = Set(layout.turns.compactMap { layout.nodes[$0.drained].machine?.pool })
        var remedies: [String: Advice?] = [:]
        func remedy(for pod: Int) -> Advice? {
            let pools = layout.destinations(of: pod).compactMap { layout.nodes[$0].machine?.pool }
            guard let pool = pools.first(where: changed.contains) ?? pools.first else { return nil }
            if let known = remedies[pool] { return known }
            let command: Advice? = smallestCount(of: pool).map {
                // A spec from a file would overwrite what `set` stores.
                input.spec.pools == input.state.desired.spec.pools
                    ? "make room with: \(slipway: "set cluster \(input.state.name) pools.\(pool).count=\($0)")"
                    : "make room with count: \($0) for pool \(pool) in the spec"
            }
            remedies[pool] = .some(command)
            return command
        }
        var outages: [Outage] = []
        for (application, (pod, obstacle)) in findings.pending.sorted(by: { $0.key < $1.key }) {
            let shortage = outages.count < Self.proofLimit ? RoomShortage(around: pod, in: layout) : nil
            var outage = Outage(
                application, .noRoom, pods: [layout.pods[pod]],
                shortage.map { explanation(of: $0, pod: pod) } ?? "pods may stay pending and stop the command, because \(obstacle.reason)",
                needsConsent: shortage.map { !mayGrow(outOf: $0, pod: pod) } == true && !isRepair && input.drain.skipsPodWait != true)
            if case .size = shortage {
                outage.remedy = Self.largerType
            } else {
                outage.remedy = remedy(for: pod)
            }
            outages.append(outage)
        }
        for (application, pod) in findings.held.sorted(by: { $0.key < $1.key }) where findings.pending[application] == nil {
            let explanation = "a drain may get stuck, because the pods have to move in turn and no other node can take them meanwhile"
            outages.append(Outage(application, .blocked, pods: [layout.pods[pod]], explanation, needsConsent: false))
            outages[outages.count - 1].remedy = remedy(for: pod)
        }
        outages += crowdedDaemons(needConsent: !isRepair && input.drain.skipsPodWait != true) + placeholders
        let named = ignored.union(outages.filter { $0.cause == .noRoom }.map(\.application))
        for (application, (pod, other)) in findings.preempted where !named.contains(application) {
            let name = layout.pods[other].application?.description ?? layout.pods[other].title
            let explanation = "may be down for a while, because \(name) has a higher priority and needs the room"
            outages.append(Outage(application, .preempted, pods: [layout.pods[pod]], explanation, needsConsent: false))
        }
        return outages
    }

    /// The DaemonSets that don't fit on a new or resized node, even without other pods. Those with the lowest priority stay out.
    private func crowdedDaemons(needConsent: Bool) -> [Outage] {
        let daemons = layout.arrivingDaemons.filter { layout.pods[$0].isServing && !input.isExempt(layout.pods[$0]) }
        var found: [Application: Outage] = [:]
        for case (let node?, let numbers) in Dictionary(grouping: daemons, by: { layout.places[$0] }).sorted(by: {
            $0.key ?? 0 < $1.key ?? 0
        }) {
            guard var left = layout.nodes[node].model.allocatable, let type = layout.nodes[node].machine?.instanceType else { continue }
            for pod in numbers.map({ layout.pods[$0] }).sorted(by: { $0.priority > $1.priority }) {
                if left.multiples(of: pod.requests) > 0 {
                    left = left - pod.requests
                } else if let application = pod.application, found[application] == nil {
                    found[application] = Outage(
                        application, .noRoom, pods: [pod], Self.tooSmall(type, for: pod, room: left), needsConsent: needConsent)
                    found[application]?.remedy = Self.largerType
                }
            }
        }
        return Array(found.values)
    }

    /// The rehearsal leaves these pods out, and the guard lets them stay pending.
    private var placeholders: [Outage] {
        let drained = input.plan.targets(of: .drainNode)
        return input.pods.filter { $0.isPlaceholder && $0.isMovable && drained.contains($0.node ?? "") }.guarded.map { application, pods in
            Outage(
                application, .preempted, pods: pods, "may stay down, because no room is kept for a negative priority", needsConsent: false)
        }
    }

    private static let largerType: Advice = "choose a larger type, or lower the requests"

    private static func tooSmall(_ subject: String, for pod: PodObservation, room: ComputeResources) -> String {
        "\(subject) is too small for the pod \(pod.name), which requests \(comparing(pod.requests, with: room))"
    }

    private static func comparing(_ requested: ComputeResources, with room: ComputeResources) -> String {
        let amounts =
            requested.memory > room.memory
            ? "\(requested.memory >> 20) MiB of memory; \(room.memory >> 20) MiB" : "\(requested.milliCPUs)m of CPU; \(room.milliCPUs)m"
        return "\(amounts) are left beside the system and DaemonSets"
    }

    private func explanation(of shortage: RoomShortage, pod: Int) -> String {
        switch shortage {
        case .size(let room):
            let types = Set(
                layout.destinations(of: pod).compactMap { layout.nodes[$0].machine }.map { $0.host == nil ? $0.instanceType : nil })
            let subject: String? = types.count == 1 ? types.first ?? nil : nil
            return Self.tooSmall(subject ?? "every remaining node", for: layout.pods[pod], room: room)
        case .places(let needed, let available): return "the remaining nodes can take only \(available) of \(needed) such pods"
        case .total(let requested, let available):
            return "the pods that need the remaining nodes request \(Self.comparing(requested, with: available))"
        }
    }

    /// Returns whether nodes that the plan doesn't know may end the shortage.
    private func mayGrow(outOf shortage: RoomShortage, pod: Int) -> Bool {
        let counts = Dictionary(destinations.nodes.map { ($0.machine?.pool, 1) }, uniquingKeysWith: +)
        let allowed = Set(layout.destinations(of: pod).map { layout.nodes[$0].machine?.pool })
        return input.plan.isDeferred
            || input.spec.pools.contains { pool in
                guard let count = counts[pool.name] else { return pool.scales }
                let needsMore = if case .size = shortage { false } else { true }
                return allowed.contains(pool.name) && (pool.instanceTypes.count > 1 || needsMore && count < pool.maximum ?? 0)
            }
    }

    /// Returns the smallest count of the pool with which no rehearsal gets stuck.
    private func smallestCount(of pool: String) -> Int? {
        guard let spec = input.spec.pools.first(where: { $0.name == pool }), spec.hosts == nil, !spec.scales else { return nil }
        let members = destinations.nodes.filter { $0.machine?.pool == pool && $0.machine?.instanceType == spec.instanceType }
        func fits(adding count: Int) -> Bool {
            var larger = destinations
            larger.nodes += (0..<count).map { number in
                var node = members[number % members.count]
                node.place = "\(pool)/\(number)"
                node.isNew = true
                node.isOpen = true
                node.model.name = node.place
                node.model.labels[Destinations.hostnameLabel] = node.place
                return node
            }
            return DrainRehearsal.findings(in: RollLayout(input, destinations: larger, ignoring: ignored), input: input).stuckCount == 0
        }
        guard !members.isEmpty, var enough = [1, 4, 16].map({ $0 * layout.turns.count }).first(where: fits) else { return nil }
        var tooFew = 0
        while enough - tooFew > 1 {
            let middle = (tooFew + enough) / 2
            if fits(adding: middle) { enough = middle } else { tooFew = middle }
        }
        return spec.count + enough
    }
}

extension Rescheduler.Obstacle {
    fileprivate var reason: String { LossAnalysis.Cause.unschedulable(self).reason }
}
