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

    /// The name of a single lost machine in the keeper's texts, so that similar machines can share them.
    private static let placeholder = "the machine"

    mutating func keeperResponse(to loss: Loss, hasAPI: Bool) -> KeeperResponse {
        switch presence {
        case .absent: return KeeperResponse(whileSilent: "is not running, so nothing is repaired; see: slipway serve --help")
        case .paused: return KeeperResponse(whileSilent: "is paused, so nothing is repaired")
        case .running: break
        }
        // The rules look at every machine, so asking them for each worker would be quadratic.
        var key = "\(loss.kind.rawValue) \(loss.name)"
        if loss.kind == .machine, let entry = state.machines[loss.name], entry.role == .worker, let node = loss.nodes.first,
            nodes[node].isAdmitted, !entry.hasNeverServed, nodes[node].annotations[KeeperObservation.exemptionAnnotation] == nil
        {
            key = "worker \(entry.design.pool) \(entry.design.zone) \(entry.design.market == .spot)"
        }
        var response = keeperResponses[key] ?? askKeeper(about: loss, hasAPI: hasAPI)
        keeperResponses[key] = response
        let holdsData = loss.nodes.contains { node in
            (volumes.byFirstNode[node] ?? []).contains { volumes.groups.all[$0].contains(where: \.isOfMachine) }
        }
        if holdsData, response.startsRepair { response.whileSilent += ", but leaves a machine with volumes on its disk to an operator" }
        return response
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
            observation.machines[index].lacksEtcd = false
            if machine.condition != .gone { observation.machines[index].condition = condition }
            if machine.role == .controlPlane, condition == .hung { observation.unreachableControlPlane.append(name) }
        }
        if !hasAPI { observation.observationProblem = "the API is down" }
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
        let spec = state.desired.spec
        let pools = spec.pools.filter(\.scales)
        guard !pools.isEmpty else { return nil }
        guard hasAPI, presence == .running else { return "adds nothing without \(hasAPI ? "a working keeper" : "the API")" }
        var waiting: [PodObservation] = fates.compactMap { fate in
            if case .unschedulable = fate.cause { return pods[fate.pod] }
            return nil
        }
        guard !waiting.isEmpty else { return "adds nothing, because no pod is waiting for a node" }
        // These are the defaults of its flags ok-total-unready-count and max-total-unready-percentage.
        let unready: Int = zones.values.reduce(loss.nodes.count) { $0 + $1.down }
        guard unready <= 3 || unready * 100 <= nodes.count * 45 else { return "stops, because more than 45% of the nodes are not ready" }
        var parts: [String] = []
        for pool in pools {
            guard let zone = pool.zones.first(where: { loss.kind == .machine || $0 != loss.name }), let version = spec.kubernetesVersion
            else { continue }
            let machine = DesiredMachine(
                name: pool.name, pool: pool.name, zone: zone, role: .worker, ordinal: 0, instanceType: pool.instanceType,
                podCIDR: spec.network.podCIDR)
            let design = DesiredNodes.node(for: machine, pool: pool, version: version, region: spec.cloud.place.region)
            // Like the autoscaler, assume that a new node resembles an existing one.
            let member: NodeObservation? = poolMembers[pool.name].map { nodes[$0] }
            var labels: [String: String] = member?.labels ?? (nodes.first?.labels ?? [:]).filter { $0.key.hasPrefix("kubernetes.io/") }
            labels.merge(design.labels) { $1 }
            labels["kubernetes.io/hostname"] = ""
            func isHelped(_ pod: PodObservation) -> Bool {
                let left = (member?.allocatable ?? pod.requests) - pod.requests
                return left.milliCPUs >= 0 && left.memory >= 0 && pod.placement.allows(labels: labels, taints: design.taints)
                    && pod.fitsAnyNewNode
            }
            let helped = waiting.count { isHelped($0) }
            guard helped > 0 else { continue }
            let headroom = pool.largestSize - (keeper.counts[pool.name] ?? 0)
            if let obstacle = headroom > 0 ? response.obstacles[pool.name]?.growth : "it is at its max" {
                parts.append("can't grow pool \(pool.name): \(obstacle)")
            } else {
                let limit = TerminalText.counted(headroom, "machine")
                parts.append("grows pool \(pool.name) for \(TerminalText.counted(helped, "pending pod")), by at most \(limit)")
                waiting.removeAll { isHelped($0) }
            }
        }
        return parts.isEmpty ? "adds nothing, because no new node is certain to suit the pending pods" : parts.joined(separator: "; ")
    }
}

extension PodObservation {
    /// False if the pod depends on a new node's zone or neighbors, which the autoscaler can't choose.
    fileprivate var fitsAnyNewNode: Bool {
        guard let rules = traits?.rules else { return claims == nil }
        return claims == nil && rules.affinity.isEmpty
            && (rules.antiAffinity + rules.spread.map(\.term)).allSatisfy { $0.topologyKey == "kubernetes.io/hostname" }
    }
}
