import Bootstrap
import ClusterModel
import Foundation

/// The responses of the keeper and cluster-autoscaler to a loss.
extension LossAnalysis {
    struct KeeperResponse {
        var whileSilent: Advice
        var ifGone: Advice?
        var startsRepair = false
        var obstacles: [String: PoolObstacles] = [:]
    }

    /// A node that the autoscaler could add.
    private struct NewNode {
        var labels: [String: String]
        var taints: [Taint]
        /// Nil if unknown, in which case any pod is taken to fit.
        var allocatable: ComputeResources?

        func suits(_ pod: PodObservation) -> Bool {
            if let allocatable {
                let left = allocatable - pod.requests
                guard left.milliCPUs >= 0, left.memory >= 0 else { return false }
            }
            return pod.placement.allows(labels: labels, taints: taints) && pod.fitsAnyNewNode
        }
    }

    /// The name of a single lost machine in the keeper's texts, so that similar machines can share them.
    private static let placeholder = "the machine"
    /// The defaults of cluster-autoscaler's flags ok-total-unready-count and max-total-unready-percentage.
    private static let toleratedUnreadyCount = 3
    private static let toleratedUnreadyPercent = 45

    mutating func keeperResponse(to loss: Loss, hasAPI: Bool) -> KeeperResponse {
        switch presence {
        case .absent: return KeeperResponse(whileSilent: "is not running, so nothing is repaired; see: slipway serve --help")
        case .paused: return KeeperResponse(whileSilent: "is paused, so nothing is repaired")
        case .running: break
        }

        let key = responseKey(for: loss)
        var response = keeperResponses[key] ?? askKeeper(about: loss, hasAPI: hasAPI)
        keeperResponses[key] = response

        let holdsData = loss.nodes.contains { hasVolumesOnDisk($0) }
        if holdsData, response.startsRepair {
            response.whileSilent += ", but leaves a machine with volumes on its disk to an operator"
        }
        return response
    }

    /// Ordinary workers of one pool, zone and market share a key. The rules look at every machine, so asking them for each worker would be
    /// quadratic.
    private func responseKey(for loss: Loss) -> String {
        let ownKey = "\(loss.kind.rawValue) \(loss.name)"
        guard loss.kind == .machine, let entry = state.machines[loss.name], entry.role == .worker else { return ownKey }
        guard let node = loss.nodes.first, nodes[node].isAdmitted, !entry.hasNeverServed else { return ownKey }
        guard nodes[node].annotations[KeeperObservation.exemptionAnnotation] == nil else { return ownKey }
        return "worker \(entry.definition.pool) \(entry.definition.zone) \(entry.definition.market == .spot)"
    }

    private func hasVolumesOnDisk(_ node: Int) -> Bool {
        let groups = volumes.byFirstNode[node] ?? []
        return groups.contains { volumes.groups.all[$0].contains(where: \.isOfMachine) }
    }

    private func askKeeper(about loss: Loss, hasAPI: Bool) -> KeeperResponse {
        let silent = assessment(of: loss, as: .hung, hasAPI: hasAPI)
        let gone = keeper.createsMachines ? assessment(of: loss, as: .gone, hasAPI: hasAPI) : nil
        return KeeperResponse(
            whileSilent: Self.text(of: silent.verdict, repairing: "waits \(keeper.policy.wait), then starts to"),
            ifGone: gone.map { Self.text(of: $0.verdict, repairing: "starts to") }, startsRepair: silent.verdict.repair != nil,
            obstacles: silent.obstacles)
    }

    /// Returns the conclusion of the keeper's rules once their waits are over, if there were no recent repairs.
    private func assessment(of loss: Loss, as condition: KeeperObservation.Condition, hasAPI: Bool) -> KeeperAssessment {
        var observation = keeper
        observation.policy.wait = Seconds(0)
        let lost = Set(loss.machines)
        for (index, machine) in keeper.machines.enumerated() where lost.contains(machine.name) {
            let name = loss.kind == .machine ? Self.placeholder : machine.name
            observation.machines[index].name = name
            observation.machines[index].isOutOfQuorum = false
            if machine.condition != .gone {
                observation.machines[index].condition = condition
            }
            if machine.role == .controlPlane, condition == .hung {
                observation.unreachableControlPlane.append(name)
            }
        }
        if !hasAPI {
            observation.observationProblem = "the API is down"
        }

        var watch = FaultTracker()
        let now = Date(timeIntervalSince1970: KeeperRules.interval)
        watch.track(observation, at: Date(timeIntervalSince1970: 0))
        watch.track(observation, at: now)
        return KeeperRules.assess(observation, watch: watch, history: KeeperHistory(), now: now)
    }

    private static func text(of verdict: KeeperVerdict, repairing: String) -> Advice {
        switch verdict {
        case .calm, .stopped: "does nothing"
        case .waiting(let cause): "waits: \(cause)"
        case .held(let cause): "holds its repairs: \(cause)"
        case .needsPerson(let cause): "needs an operator: \(cause)"
        case .repair(let repair): "\(repairing) \(repair.title)"
        }
    }

    /// Returns nil if no pool is autoscaled.
    func autoscalerResponse(to loss: Loss, fates: [Fate], hasAPI: Bool, keeper response: KeeperResponse) -> String? {
        let pools = state.desired.spec.pools.filter(\.scales)
        guard !pools.isEmpty else { return nil }
        guard hasAPI else { return "adds nothing without the API" }
        guard presence == .running else { return "adds nothing without a working keeper" }

        var waiting: [PodObservation] = fates.compactMap { fate in
            guard case .unschedulable = fate.cause else { return nil }
            return pods[fate.pod]
        }
        guard !waiting.isEmpty else { return "adds nothing, because no pod is waiting for a node" }
        if stopsAutoscaler(loss) {
            return "stops, because more than \(Self.toleratedUnreadyPercent)% of the nodes are not ready"
        }

        var parts: [String] = []
        for pool in pools {
            guard let newNode = newNode(in: pool, after: loss) else { continue }
            let helped = waiting.count { newNode.suits($0) }
            guard helped > 0 else { continue }

            let headroom = pool.largestSize - (keeper.counts[pool.name] ?? 0)
            let obstacle = headroom > 0 ? response.obstacles[pool.name]?.growth : "it is at its max"
            if let obstacle {
                parts.append("can't grow pool \(pool.name): \(obstacle)")
            } else {
                let limit = TerminalText.counted(headroom, "machine")
                parts.append("grows pool \(pool.name) for \(TerminalText.counted(helped, "pending pod")), by at most \(limit)")
                waiting.removeAll { newNode.suits($0) }
            }
        }
        guard !parts.isEmpty else { return "adds nothing, because no new node is certain to suit the pending pods" }
        return parts.joined(separator: "; ")
    }

    private func stopsAutoscaler(_ loss: Loss) -> Bool {
        let alreadyDown: Int = zones.values.reduce(0) { $0 + $1.down }
        let unready = alreadyDown + loss.nodes.count
        return unready > Self.toleratedUnreadyCount && unready * 100 > nodes.count * Self.toleratedUnreadyPercent
    }

    /// Returns nil if the pool has no zone left to grow in.
    private func newNode(in pool: PoolSpec, after loss: Loss) -> NewNode? {
        let spec = state.desired.spec
        let remainingZone = pool.zones.first { loss.kind == .machine || $0 != loss.name }
        guard let zone = remainingZone, let version = spec.kubernetesVersion else { return nil }

        let machine = DesiredMachine(
            name: pool.name, pool: pool.name, zone: zone, role: .worker, ordinal: 0, instanceType: pool.instanceType,
            podCIDR: spec.network.podCIDR)
        let definition = DesiredNodes.node(for: machine, pool: pool, version: version, region: spec.cloud.place.region)

        // Like the autoscaler, assume that a new node resembles an existing one.
        let member: NodeObservation? = poolMembers[pool.name].map { nodes[$0] }
        let sampleLabels = nodes.first?.labels ?? [:]
        var labels: [String: String] = member?.labels ?? sampleLabels.filter { $0.key.hasPrefix("kubernetes.io/") }
        labels.merge(definition.labels) { _, defined in defined }
        labels[Destinations.hostnameLabel] = ""
        return NewNode(labels: labels, taints: definition.taints, allocatable: member?.allocatable)
    }
}

extension PodObservation {
    /// False if the pod depends on a new node's zone or neighbors, which the autoscaler can't choose.
    fileprivate var fitsAnyNewNode: Bool {
        guard claims == nil else { return false }
        guard let rules = traits?.rules else { return true }
        let avoidedTerms = rules.antiAffinity + rules.spread.map(\.term)
        return rules.affinity.isEmpty && avoidedTerms.allSatisfy { $0.topologyKey == Destinations.hostnameLabel }
    }
}
