import Bootstrap
public import ClusterModel

/// Predicts what happens when machines stop responding, from one observation. Its extensions have the rules for the control plane, the
/// workload and the keeper.
public struct LossAnalysis {
    public enum KeeperPresence: Sendable { case absent, paused, running }

    typealias Finding = LossForecast.Finding

    /// The machines that one scenario loses.
    struct Loss {
        var kind: LossForecast.Scenario.Kind
        var name: String
        var machines: [String]
        /// Their nodes that are still up.
        var nodes: Set<Int>
    }

    /// The applications whose controllers have `Application.exemptionAnnotation`.
    public var exempt: Set<Application> = []
    /// The applications of built-in add-ons. Users don't choose their replicas, so only a lasting outage counts, except for DNS.
    public var builtIn: Set<Application> = []
    /// The `nodeName` in each application's pod template. A pod doesn't show whether its template or the scheduler chose its node.
    public var templateNodes: [Application: String] = [:]
    /// The Jobs by `NAMESPACE/NAME`.
    public var jobs: [String: JobRetries] = [:]
    public var webhooks = ServedWebhooks()

    let state: ClusterState
    let keeper: KeeperObservation
    let presence: KeeperPresence
    let controlPlane: ControlPlane
    let nodes: [NodeObservation]
    let nodeNumbers: [String: Int]
    let isUp: [Bool]
    /// The number of nodes in each zone, and of those that are down.
    private(set) var zones: [String: (size: Int, down: Int)] = [:]
    /// One node of each pool.
    private(set) var poolMembers: [String: Int] = [:]
    /// The pods that occupy a node.
    let pods: [PodObservation]
    let index: PodIndex
    /// The pods with host ports, anti-affinity or rules that Slipway ignores.
    let podsWithRules: [Int]
    private(set) var podsByNode: [[Int]]
    /// The number of ready pods of each application.
    private(set) var serving: [Application: Int] = [:]
    let needs: [Application: Availability]
    let budgets: [DisruptionBudget]
    private(set) var budgetsByPod: [[Int]]
    var services: [Service] = []
    /// The positions in `services` for each ready pod that has any.
    var servicesByPod: [Int: [Int]] = [:]
    let volumes: Volumes
    var rescheduler: Rescheduler
    var keeperResponses: [String: KeeperResponse] = [:]
    /// The pods that each ignored rule applies to.
    var ignored: [String: Set<Int>] = [:]
    /// The applications that a finding is about.
    private var harmed: Set<Application> = []

    /// - Parameter seen: an observation with the workload, and with the facts of the control plane machines.
    public init(_ state: ClusterState, seen: Observation, keeper: KeeperObservation, presence: KeeperPresence) {
        let nodes = seen.cluster.nodes.sorted { $0.name < $1.name }
        let numbers = Dictionary(nodes.enumerated().map { ($0.element.name, $0.offset) }, uniquingKeysWith: { first, _ in first })
        // Kubernetes shows the node of a stopped machine as ready for most of a minute.
        let down = Set(keeper.machines.filter { $0.condition != .healthy }.map(\.name))
        let isUp = nodes.map { $0.isReady && !down.contains($0.name) }
        let observedPods = seen.cluster.workload?.pods ?? []
        let index = PodIndex(observedPods.filter { !$0.isFinished && numbers[$0.node ?? ""] != nil })
        let places = index.pods.compactMap { numbers[$0.node ?? ""] }
        let volumes = Volumes(seen.cluster.workload?.boundVolumes ?? [], nodes: numbers, isUp: isUp)
        let isOpen = zip(nodes, isUp).map { node, isUp in node.takesPods && isUp }

        self.state = state
        self.keeper = keeper
        self.presence = presence
        self.controlPlane = ControlPlane(state, seen: seen, keeper: keeper)
        self.nodes = nodes
        self.nodeNumbers = numbers
        self.isUp = isUp
        self.pods = index.pods
        self.index = index
        self.podsWithRules = index.pods.indices.filter { pod in
            guard let rules = index.pods[pod].traits?.rules else { return false }
            return !rules.hostPorts.isEmpty || !rules.antiAffinity.isEmpty || !rules.ignored.isEmpty
        }
        self.podsByNode = Array(repeating: [], count: nodes.count)
        self.needs = seen.cluster.workload?.availabilities() ?? [:]
        self.budgets = seen.cluster.workload?.budgets ?? []
        self.budgetsByPod = Array(repeating: [], count: places.count)
        self.volumes = volumes
        self.rescheduler = Rescheduler(index, places: places, nodes: nodes, isOpen: isOpen, reaches: volumes.reaches)

        indexNodes()
        indexPods(places: places)
    }

    private mutating func indexNodes() {
        for node in nodes.indices {
            if let pool = nodes[node].labels[DesiredNodes.poolLabel] {
                poolMembers[pool] = node
            }

            let name = zone(of: node)
            var counts = zones[name] ?? (size: 0, down: 0)
            counts.size += 1
            if !isUp[node] {
                counts.down += 1
            }
            zones[name] = counts
        }
    }

    /// - Parameter places: the node of each pod.
    private mutating func indexPods(places: [Int]) {
        for (pod, node) in places.enumerated() where isUp[node] && !pods[pod].isEnding {
            podsByNode[node].append(pod)
            if pods[pod].isServing, let application = pods[pod].application {
                serving[application, default: 0] += 1
            }
        }
        for (number, budget) in budgets.enumerated() {
            for pod in index.matching(budget.selector, in: [budget.namespace]) {
                budgetsByPod[pod].append(number)
            }
        }
    }

    /// Returns the applications that may go down in any scenario, so that the caller can read just their controllers.
    public func applicationsAtRisk(losing target: String) throws -> [Application] {
        var analysis = self
        _ = try analysis.forecast(losing: target)
        return analysis.harmed.sorted()
    }

    /// - Parameter target: a zone, a machine, or `LossForecast.anyTarget`.
    /// - Throws: `.notFound` if the cluster has no such zone or machine.
    public mutating func forecast(losing target: String) throws -> LossForecast {
        ignored = [:]
        var ranked: [(severity: [Int], scenario: LossForecast.Scenario)] = []
        for loss in try losses(target) {
            let result = scenario(loss, listsPods: target != LossForecast.anyTarget)
            ranked.append((result.severity, result))
        }
        ranked.sort { $1.severity.lexicographicallyPrecedes($0.severity) }
        let scenarios = ranked.map(\.scenario)

        let alreadyDown = keeper.machines.filter { $0.condition != .healthy || $0.isOutOfQuorum }
        return LossForecast(
            cluster: state.name, target: target, survives: scenarios.allSatisfy(\.survives), verdict: .init(scenarios.flatMap(\.findings)),
            alreadyDown: alreadyDown.map(\.name), scenarios: scenarios, ignored: describeIgnoredRules())
    }

    private func describeIgnoredRules() -> [String] {
        var rules: [String] = ignored.sorted { $0.key < $1.key }.map { rule, affected in
            let example: String = affected.map { pods[$0].title }.min() ?? ""
            return affected.count == 1 ? "\(rule) (\(example))" : "\(rule) (\(affected.count) pods, such as \(example))"
        }
        if nodes.contains(where: { $0.allocatable == nil }) {
            rules.append("the room on nodes that report no allocatable resources")
        }
        rules.append("dependencies between applications, quotas, webhooks' decisions and image pulls")
        return rules
    }

    func zone(of node: Int) -> String { nodes[node].labels[DesiredNodes.zoneLabel] ?? "" }

    private mutating func scenario(_ loss: Loss, listsPods: Bool) -> LossForecast.Scenario {
        let (etcd, infrastructure) = controlPlaneFindings(loss)
        let hasAPI = etcd.hasQuorum && controlPlane.servesAPI(without: loss.machines)
        let (fates, workload) = forecastWorkload(in: loss, hasAPI: hasAPI)
        harmed.formUnion(workload.flatMap { $0.applications ?? [] })

        var findings = infrastructure + workload + volumeFindings(loss)
        if hasAPI {
            findings += podFindings(fates)
        }
        let ranked = findings.map { (rank: FindingRank($0), finding: $0) }
        findings = ranked.sorted { $0.rank < $1.rank }.map(\.finding)

        let verdict = LossForecast.Verdict(findings)
        let hasAPIOutage = infrastructure.contains { $0.kind == .api && $0.isOutage }
        let listedPods = listsPods ? fates.map { listed($0) } : nil
        let response = keeperResponse(to: loss, hasAPI: hasAPI)
        return LossForecast.Scenario(
            kind: loss.kind, name: loss.name, machines: loss.machines, survives: verdict == .survives, verdict: verdict, etcd: etcd,
            keepsAPIAddress: hasAPI && !hasAPIOutage, findings: findings, pods: listedPods, keeper: response.whileSilent,
            keeperIfGone: response.ifGone, autoscaler: autoscalerResponse(to: loss, fates: fates, hasAPI: hasAPI, keeper: response))
    }

    private func listed(_ fate: Fate) -> LossForecast.Pod {
        let pod = pods[fate.pod]
        return LossForecast.Pod(
            namespace: pod.namespace, name: pod.name, node: pod.node ?? "", outcome: fate.outcome, reason: fate.cause?.reason)
    }

    private func losses(_ target: String) throws -> [Loss] {
        func loss(_ kind: LossForecast.Scenario.Kind, _ name: String, _ machines: [String]) -> Loss {
            let running = machines.compactMap { nodeNumbers[$0] }.filter { isUp[$0] }
            return Loss(kind: kind, name: name, machines: machines, nodes: Set(running))
        }

        let byZone = Dictionary(grouping: keeper.machines, by: \.zone).sorted { $0.key < $1.key }
        var all: [Loss] = byZone.map { zone, machines in loss(.zone, zone, machines.map(\.name)) }
        all += keeper.machines.map { loss(.machine, $0.name, [$0.name]) }
        if target == LossForecast.anyTarget {
            return all
        }
        if let named = all.first(where: { $0.name == target }) {
            return [named]
        }

        let zoneNames = byZone.map(\.key).joined(separator: ", ")
        throw SlipwayError(
            .notFound, at: Address(.cluster, state.name), doing: "rehearsing a loss",
            cause: "it has no zone or machine \(TerminalText.quoted(target))",
            hint: "use any, a zone (\(zoneNames)), or a machine from: \(slipway: "get machines \(state.name)")")
    }
}

/// Orders a scenario's findings, worst first. The fields are compared in this order.
private struct FindingRank: Comparable {
    /// Outages come first, and then the possible ones.
    let certainty: Int
    let kind: Int
    /// Lasting effects come first.
    let recovery: Int
    let subject: String

    init(_ finding: LossForecast.Finding) {
        if finding.isOutage {
            certainty = 0
        } else if finding.isUncertain {
            certainty = 1
        } else {
            certainty = 2
        }
        kind = LossForecast.Finding.Kind.allCases.firstIndex(of: finding.kind) ?? 0
        recovery = finding.recoverySeconds == nil ? 0 : 1
        subject = finding.subject
    }

    static func < (left: Self, right: Self) -> Bool {
        (left.certainty, left.kind, left.recovery, left.subject) < (right.certainty, right.kind, right.recovery, right.subject)
    }
}
