import ClusterModel

/// Turns a rehearsal of the drains into outages, and finds the smallest count that avoids them.
struct RoomForecast {
    /// A proof reads all pods, and one is enough to refuse.
    private static let proofLimit = 20
    /// The numbers of machines to add for each drain, tried in turn until one is enough.
    private static let growthFactors = [1, 4, 16]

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
        let needsConsent = !isRepair && input.consents.skipsPodWait != true
        let drainedPools = Set(layout.turns.compactMap { layout.nodes[$0.drained].machine?.pool })

        // Each remedy takes several rehearsals, so it is worked out once for each pool.
        var remedies: [String: Advice?] = [:]
        func remedy(for pod: Int) -> Advice? {
            let pools = layout.destinations(of: pod).compactMap { layout.nodes[$0].machine?.pool }
            guard let pool = pools.first(where: drainedPools.contains) ?? pools.first else { return nil }
            if let known = remedies[pool] {
                return known
            }
            let advice = adviceToGrow(pool)
            remedies[pool] = .some(advice)
            return advice
        }

        var outages = pendingOutages(needConsent: needsConsent, remedy: remedy)
        outages += heldOutages(remedy: remedy)
        outages += crowdedDaemons(needConsent: needsConsent)
        outages += placeholders
        let withoutRoom = outages.filter { $0.cause == .noRoom }.map(\.application)
        outages += preemptions(except: ignored.union(withoutRoom))
        return outages
    }

    /// Returns the outages of pods that find no node. Only a proven shortage that nothing else may end needs the consent.
    private func pendingOutages(needConsent: Bool, remedy: (_ pod: Int) -> Advice?) -> [Outage] {
        var outages: [Outage] = []
        for (application, (pod, obstacle)) in findings.pending.sorted(by: { $0.key < $1.key }) {
            let shortage = outages.count < Self.proofLimit ? RoomShortage(around: pod, in: layout) : nil
            let reason: String
            let isCertain: Bool
            if let shortage {
                reason = explanation(of: shortage, pod: pod)
                isCertain = !mayGrow(outOf: shortage, pod: pod)
            } else {
                reason = "pods may stay pending and stop the command, because \(obstacle.reason)"
                isCertain = false
            }

            var outage = Outage(application, .noRoom, pods: [layout.pods[pod]], reason, needsConsent: isCertain && needConsent)
            if case .size = shortage {
                outage.remedy = Self.largerType
            } else {
                outage.remedy = remedy(pod)
            }
            outages.append(outage)
        }
        return outages
    }

    private func heldOutages(remedy: (_ pod: Int) -> Advice?) -> [Outage] {
        var outages: [Outage] = []
        for (application, pod) in findings.held.sorted(by: { $0.key < $1.key }) where findings.pending[application] == nil {
            let explanation = "a drain may get stuck, because the pods have to move in turn and no other node can take them meanwhile"
            var outage = Outage(application, .blocked, pods: [layout.pods[pod]], explanation, needsConsent: false)
            outage.remedy = remedy(pod)
            outages.append(outage)
        }
        return outages
    }

    private func preemptions(except named: Set<Application>) -> [Outage] {
        var outages: [Outage] = []
        for (application, (pod, other)) in findings.preempted where !named.contains(application) {
            let name = layout.pods[other].application?.description ?? layout.pods[other].title
            let explanation = "may be down for a while, because \(name) has a higher priority and needs the room"
            outages.append(Outage(application, .preempted, pods: [layout.pods[pod]], explanation, needsConsent: false))
        }
        return outages
    }

    private func adviceToGrow(_ pool: String) -> Advice? {
        guard let count = smallestCount(of: pool) else { return nil }
        // A spec from a file would overwrite what `set` stores.
        guard input.spec.pools == input.state.desired.spec.pools else {
            return "make room with count: \(count) for pool \(pool) in the spec"
        }
        return "make room with: \(slipway: "set cluster \(input.state.name) pools.\(pool).count=\(count)")"
    }

    /// The DaemonSets that don't fit on a new or resized node, even without other pods. Those with the lowest priority stay out.
    private func crowdedDaemons(needConsent: Bool) -> [Outage] {
        let daemons = layout.arrivingDaemons.filter { layout.pods[$0].isServing && !input.isExempt(layout.pods[$0]) }
        let daemonsByNode = Dictionary(grouping: daemons) { layout.places[$0] }.sorted { ($0.key ?? 0) < ($1.key ?? 0) }

        var found: [Application: Outage] = [:]
        for case (let node?, let numbers) in daemonsByNode {
            guard var left = layout.nodes[node].model.allocatable, let type = layout.nodes[node].machine?.instanceType else { continue }
            let byPriority = numbers.map { layout.pods[$0] }.sorted { $0.priority > $1.priority }
            for pod in byPriority {
                if left.multiples(of: pod.requests) > 0 {
                    left = left - pod.requests
                } else if let application = pod.application, found[application] == nil {
                    let explanation = Self.tooSmall(type, for: pod, room: left)
                    var outage = Outage(application, .noRoom, pods: [pod], explanation, needsConsent: needConsent)
                    outage.remedy = Self.largerType
                    found[application] = outage
                }
            }
        }
        return Array(found.values)
    }

    /// The rehearsal leaves these pods out, and the guard lets them stay pending.
    private var placeholders: [Outage] {
        let drained = input.plan.targets(of: .drainNode)
        let evicted = input.pods.filter { $0.isPlaceholder && $0.isMovable && drained.contains($0.node ?? "") }
        return evicted.guarded.map { application, pods in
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
            if requested.memory > room.memory {
                "\(requested.memory >> 20) MiB of memory; \(room.memory >> 20) MiB"
            } else {
                "\(requested.milliCPUs)m of CPU; \(room.milliCPUs)m"
            }
        return "\(amounts) are left beside the system and DaemonSets"
    }

    private func explanation(of shortage: RoomShortage, pod: Int) -> String {
        switch shortage {
        case .size(let room):
            let subject = onlyInstanceType(for: pod) ?? "every remaining node"
            return Self.tooSmall(subject, for: layout.pods[pod], room: room)
        case .places(let needed, let available): return "the remaining nodes can take only \(available) of \(needed) such pods"
        case .total(let requested, let available):
            return "the pods that need the remaining nodes request \(Self.comparing(requested, with: available))"
        }
    }

    /// Returns the instance type that all of the pod's destinations have, or nil if they differ or one is an existing host.
    private func onlyInstanceType(for pod: Int) -> String? {
        let machines = layout.destinations(of: pod).compactMap { layout.nodes[$0].machine }
        guard machines.allSatisfy({ $0.host == nil }) else { return nil }
        let types = Set(machines.map(\.instanceType))
        return types.count == 1 ? types.first : nil
    }

    /// Returns whether nodes that the plan doesn't know may end the shortage.
    private func mayGrow(outOf shortage: RoomShortage, pod: Int) -> Bool {
        guard !input.plan.isDeferred else { return true }
        let counts = Dictionary(destinations.nodes.map { ($0.machine?.pool, 1) }, uniquingKeysWith: +)
        let allowedPools = Set(layout.destinations(of: pod).map { layout.nodes[$0].machine?.pool })
        let needsMoreNodes = if case .size = shortage { false } else { true }

        return input.spec.pools.contains { pool in
            guard let count = counts[pool.name] else { return pool.scales }
            guard allowedPools.contains(pool.name) else { return false }
            let hasOtherTypes = pool.instanceTypes.count > 1
            let canScaleUp = count < (pool.maximum ?? 0)
            return hasOtherTypes || (needsMoreNodes && canScaleUp)
        }
    }

    /// Returns the smallest count of the pool with which no rehearsal gets stuck.
    private func smallestCount(of pool: String) -> Int? {
        guard let spec = input.spec.pools.first(where: { $0.name == pool }), spec.hosts == nil, !spec.scales else { return nil }
        let members = destinations.nodes.filter { $0.machine?.pool == pool && $0.machine?.instanceType == spec.instanceType }
        guard !members.isEmpty else { return nil }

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
            let layout = RollLayout(input, destinations: larger, ignoring: ignored)
            return DrainRehearsal.findings(in: layout, input: input).stuckCount == 0
        }

        let upperBounds = Self.growthFactors.map { $0 * layout.turns.count }
        guard var enough = upperBounds.first(where: fits) else { return nil }
        var tooFew = 0
        while enough - tooFew > 1 {
            let middle = (tooFew + enough) / 2
            if fits(adding: middle) {
                enough = middle
            } else {
                tooFew = middle
            }
        }
        return spec.count + enough
    }
}

extension Rescheduler.Obstacle {
    fileprivate var reason: String { LossAnalysis.Cause.unschedulable(self).reason }
}
