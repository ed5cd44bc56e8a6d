import ClusterModel

/// The effects of a loss on pods, volumes and budgets.
extension LossAnalysis {
    /// The volumes that only some nodes can mount.
    struct Volumes {
        let groups: VolumeGroups
        /// The nodes that are up and can mount each group.
        let reaches: [Set<Int>]
        /// The groups by their first node. A loss can strand only the volumes whose first node it includes.
        private(set) var byFirstNode: [Int: [Int]] = [:]

        init(_ volumes: [BoundVolume], nodes: [String: Int], isUp: [Bool]) {
            let groups = VolumeGroups(volumes)
            self.groups = groups
            reaches = groups.all.indices.map { group in
                let numbers = groups.nodes(of: group).compactMap { nodes[$0] }
                return Set(numbers.filter { isUp[$0] })
            }
            for (group, up) in reaches.enumerated() {
                if let first = up.min() {
                    byFirstNode[first, default: []].append(group)
                }
            }
        }
    }

    /// The reason that a pod has no running replacement.
    enum Cause: Hashable {
        case noAPI, evictionsPaused, toleration, identity, operatorOwned, noController, namedNode, strandedVolume, attachedVolume
        case backoffLimit, jobPolicy, displaced
        case webhook(String)
        case unschedulable(Rescheduler.Obstacle)
    }

    struct Fate {
        var pod: Int
        var outcome: LossForecast.Pod.Outcome
        var cause: Cause?
        /// The seconds from the loss to the eviction, at the latest.
        var seconds = 0
        /// The pod that displaces this one from a node that isn't lost.
        var preemptor: Int?
    }

    /// The result of evicting the pods of the lost nodes, before any replacement is scheduled.
    struct Evictions {
        var fates: [Fate] = []
        var requests: [Rescheduler.Request] = []
        /// All pods that are evicted, whether or not they are replaced.
        var pods: [Int] = []
        /// The ignored rules that apply to each pod.
        var doubts: [Int: [String]] = [:]
    }

    /// A pod of a lost node.
    private struct LostPod {
        var number: Int
        var node: Int
        /// The seconds until its node has the taint that evicts pods, or nil if it never gets it.
        var taintDelay: Int?
        /// The seconds for which the pod tolerates that taint, or nil if there is no limit.
        var toleration: Int?
        var volumeGroups: [Int]
        /// Whether no remaining node can mount one of its volumes.
        var isStranded: Bool

        var isEvicted: Bool { taintDelay != nil && toleration != nil }
        var secondsToEviction: Int { (taintDelay ?? 0) + (toleration ?? 0) }
    }

    /// The expected outcome for a lost pod, assuming that the scheduler finds a node for it.
    private struct Prospect {
        var outcome: LossForecast.Pod.Outcome
        var cause: Cause?
        var reachesScheduler = false
        /// The ignored rules that apply to the pod.
        var doubts: [String] = []
    }

    /// The defaults of Kubernetes' node controller.
    private enum NodeController {
        /// The seconds until it gives up on a silent node: its longest default grace period.
        static let detectionTime = 50
        /// The seconds between tainting two nodes of a zone.
        static let taintInterval = 10
        static let slowTaintInterval = 100
        /// The number and the percentage of a zone's nodes that must be down for it to suspect the network.
        static let suspectCount = 3
        static let suspectPercent = 55
        /// The most nodes that a zone can have and count as small.
        static let smallZoneSize = 50
    }

    private static let unreachable = Taint(key: "node.kubernetes.io/unreachable", effect: .noExecute)
    /// The controllers that create a replacement while the old pod is still terminating.
    private static let replacingKinds: Set = ["ReplicaSet", "ReplicationController", "Job"]

    func evictions(in loss: Loss, hasAPI: Bool) -> Evictions {
        let delays = taintDelays(loss)
        let jobCauses = jobCauses(in: loss, delays: delays)
        var stranded: [Int: Bool] = [:]
        var result = Evictions()
        for node in loss.nodes.sorted() {
            let taintDelay = delays[zone(of: node)]
            for number in podsByNode[node] {
                let groups = volumes.groups.groups(of: pods[number])
                for group in groups where stranded[group] == nil {
                    stranded[group] = volumes.reaches[group].isSubset(of: loss.nodes)
                }
                let lost = LostPod(
                    number: number, node: node, taintDelay: taintDelay,
                    toleration: pods[number].placement.evictionDelay(by: Self.unreachable), volumeGroups: groups,
                    isStranded: groups.contains { stranded[$0] == true })

                let prospect = prospect(of: lost, hasAPI: hasAPI, jobCauses: jobCauses)
                result.fates.append(Fate(pod: number, outcome: prospect.outcome, cause: prospect.cause, seconds: lost.secondsToEviction))
                if lost.isEvicted {
                    result.pods.append(number)
                }
                if prospect.reachesScheduler {
                    result.requests.append(Rescheduler.Request(pod: number, volumes: groups))
                }
                if !prospect.doubts.isEmpty {
                    result.doubts[number] = prospect.doubts
                }
            }
        }
        return result
    }

    private func prospect(of lost: LostPod, hasAPI: Bool, jobCauses: [String: Cause]) -> Prospect {
        let pod = pods[lost.number]
        if pod.isMirror || pod.controller?.kind == "DaemonSet" {
            return Prospect(outcome: .endsWithNode)
        }
        guard let kind = pod.controller?.kind else { return Prospect(outcome: .lost, cause: .noController) }

        // Does Kubernetes evict the pod?
        guard hasAPI else { return Prospect(outcome: .waits, cause: .noAPI) }
        guard lost.taintDelay != nil else { return Prospect(outcome: .waits, cause: .evictionsPaused) }
        guard lost.toleration != nil else { return Prospect(outcome: .waits, cause: .toleration) }

        // Does its controller create a replacement?
        if let job = pod.job, let cause = jobCauses[job] {
            return Prospect(outcome: cause == .backoffLimit ? .lost : .waits, cause: cause)
        }
        if kind == "StatefulSet" {
            return Prospect(outcome: .waits, cause: lost.isStranded ? .strandedVolume : .identity)
        }
        guard Self.replacingKinds.contains(kind) else {
            let cause: Cause = lost.isStranded ? .strandedVolume : .operatorOwned
            return Prospect(outcome: .waits, cause: cause, doubts: ["how an operator replaces its pods"])
        }

        // Can the replacement run on another node?
        if let application = pod.application, templateNodes[application] == nodes[lost.node].name {
            return Prospect(outcome: .pending, cause: .namedNode)
        }
        if lost.isStranded {
            return Prospect(outcome: .pending, cause: .strandedVolume)
        }
        let doubts = doubts(aboutReplacing: pod, volumeGroups: lost.volumeGroups)
        guard lost.volumeGroups.isEmpty else {
            // A volume that is tied to a zone is a disk, and stays attached for as long as the old pod is terminating.
            return Prospect(outcome: .pending, cause: .attachedVolume, reachesScheduler: true, doubts: doubts)
        }
        return Prospect(outcome: .moves, reachesScheduler: true, doubts: doubts)
    }

    private func doubts(aboutReplacing pod: PodObservation, volumeGroups: [Int]) -> [String] {
        var doubts = pod.traits?.rules?.ignored ?? []
        if let job = pod.job, jobs[job]?.perIndex != nil {
            doubts.append("earlier failures that count toward a Job's backoffLimitPerIndex")
        }
        let claimCount = pod.claims?.count ?? 0
        if volumeGroups.count < claimCount {
            doubts.append("whether a volume without node affinity, such as a hostPath, can follow its pod")
        }
        return doubts
    }

    /// Returns the Jobs that don't replace their evicted pods, each with the cause.
    private func jobCauses(in loss: Loss, delays: [String: Int]) -> [String: Cause] {
        var evictions: [String: Int] = [:]
        for node in loss.nodes where delays[zone(of: node)] != nil {
            for number in podsByNode[node] {
                guard let job = pods[number].job, pods[number].placement.evictionDelay(by: Self.unreachable) != nil else { continue }
                evictions[job, default: 0] += 1
            }
        }

        // Older releases count a pod as failed only once its kubelet reports that.
        let countsEvictions: Bool = state.desired.spec.kubernetesVersion?.isAtLeast(1, 26) ?? true
        var causes: [String: Cause] = [:]
        for (name, count) in evictions {
            guard let job = jobs[name] else { continue }
            if job.awaitsTermination {
                causes[name] = .jobPolicy
            } else if countsEvictions, count > job.remaining || job.perIndex == 0 {
                causes[name] = .backoffLimit
            }
        }
        return causes
    }

    /// Returns the seconds until the last lost node of each zone has the taint that evicts pods. Omits zones in which none gets it.
    ///
    /// Kubernetes taints one node of a zone every ten seconds, also if the whole zone is down. If most of a zone is down but not all of it,
    /// Kubernetes suspects the network: it slows down in a zone of more than 50 nodes, and stops in a smaller one.
    private func taintDelays(_ loss: Loss) -> [String: Int] {
        var delays: [String: Int] = [:]
        for (name, lost) in Dictionary(grouping: loss.nodes, by: { zone(of: $0) }) {
            guard let counts = zones[name] else { continue }
            let down = counts.down + lost.count
            let isMostlyDown = down >= NodeController.suspectCount && down * 100 >= counts.size * NodeController.suspectPercent
            let suspectsNetwork = isMostlyDown && down < counts.size
            if suspectsNetwork, counts.size <= NodeController.smallZoneSize {
                continue
            }

            let interval = suspectsNetwork ? NodeController.slowTaintInterval : NodeController.taintInterval
            delays[name] = NodeController.detectionTime + interval * lost.count
        }
        return delays
    }

    func volumeFindings(_ loss: Loss) -> [Finding] {
        let affected = loss.nodes.flatMap { volumes.byFirstNode[$0] ?? [] }
        let stranded = affected.filter { volumes.reaches[$0].isSubset(of: loss.nodes) }
        return stranded.flatMap { volumes.groups.all[$0] }.map { volume -> Finding in
            let copy: Advice = "replicate its data to another zone, or back it up"
            let place = volume.isOfMachine ? "its data is on the disk of \(volume.nodes.first ?? "")" : "no other node is in its zone"
            return Finding(
                kind: .volume, isOutage: false, subject: "volume claim \(volume.namespace)/\(volume.claim)",
                effect: "is stranded: \(place)",
                remedy: volume.isOfMachine || loss.kind == .zone ? copy : "add a second node to its zone")
        }
    }

    /// Returns one finding for each owner and cause.
    func podFindings(_ fates: [Fate]) -> [Finding] {
        struct Key: Hashable {
            var owner: String
            var outcome: LossForecast.Pod.Outcome
            var cause: Cause
        }

        var counts: [Key: Int] = [:]
        var keys: [Key] = []
        for fate in fates {
            guard let cause = fate.cause else { continue }
            let pod = pods[fate.pod]
            let controller: String? = pod.controller.map { "\($0.kind) \(pod.namespace)/\($0.name)" }
            let owner: String = pod.application?.description ?? controller ?? "Pod \(pod.title)"
            let key = Key(owner: owner, outcome: fate.outcome, cause: cause)
            if counts[key] == nil {
                keys.append(key)
            }
            counts[key, default: 0] += 1
        }

        return keys.map { key -> Finding in
            let count = TerminalText.counted(counts[key] ?? 0, "pod")
            let effect =
                switch key.outcome {
                case .lost: "is lost"
                case .pending: "has \(count) pending"
                case .moves, .waits, .endsWithNode: "has \(count) not replaced"
                }
            return Finding(
                kind: .pods, isOutage: false, subject: key.owner, effect: "\(effect): \(key.cause.reason)", remedy: key.cause.remedy)
        }
    }

    /// A budget doesn't prevent a loss, but the pods that stay down use it up. It is an outage if they leave fewer than it asks for.
    /// - Parameter trustsOperators: Whether operators are taken to replace their pods.
    func budgetFindings(_ fates: [Fate], trustsOperators: Bool) -> [Finding] {
        var missing: [Int: [Fate]] = [:]
        for fate in fates where fate.outcome != .moves && pods[fate.pod].isServing {
            for budget in budgetsByPod[fate.pod] {
                missing[budget, default: []].append(fate)
            }
        }

        let usedUp = missing.filter { budget, fates in fates.count >= budgets[budget].disruptionsAllowed }
        return usedUp.map { budget, fates in
            finding(about: budgets[budget], missing: fates, trustsOperators: trustsOperators)
        }
    }

    private func finding(about budget: DisruptionBudget, missing fates: [Fate], trustsOperators: Bool) -> Finding {
        let needed = fates.count { fate in
            // A DaemonSet wants no pod on a node that is gone.
            guard fate.outcome != .endsWithNode else { return false }
            let isReplacedByOperator = trustsOperators && fate.cause == .operatorOwned
            return !isReplacedByOperator && !allowsDowntime(pods[fate.pod])
        }
        let shortfall = needed - budget.disruptionsAllowed

        let subject = "disruption budget \(budget.namespace)/\(budget.name)"
        guard shortfall > 0 else {
            return Finding(
                kind: .budget, isOutage: false, subject: subject, effect: "allows no more evictions, so drains wait for the lost pods",
                remedy: "put off rolling updates during such a loss, or run more replicas than the budget needs")
        }
        return Finding(
            kind: .budget, isOutage: true, subject: subject, effect: "stays \(TerminalText.counted(shortfall, "pod")) below its minimum",
            remedy: "run more replicas than the budget needs, spread them, and keep room for them",
            applications: fates.compactMap { pods[$0.pod].application }.uniqued())
    }

    func allowsDowntime(_ pod: PodObservation) -> Bool {
        pod.traits?.allowsDowntime == true || pod.application.map(exempt.contains) == true
    }
}

extension LossAnalysis.Cause {
    var reason: String { texts.reason }
    var remedy: Advice { texts.remedy }

    private var texts: (reason: String, remedy: Advice) {
        let elsewhere: Advice = "keep enough replicas in other zones; replacing the machine also frees the pod"
        return switch self {
        case .noAPI: ("the API is down", "keep the control plane available")
        case .evictionsPaused: ("most of the zone is down, so Kubernetes stops evicting", "repair the zone's other nodes first")
        case .toleration:
            ("it tolerates an unreachable node without a time limit", "set effect: NoExecute and tolerationSeconds in that toleration")
        case .identity: ("a StatefulSet waits until the node is deleted", elsewhere)
        case .operatorOwned: ("its operator may wait until the node is deleted", elsewhere)
        case .noController: ("it has no controller", "run it in a Deployment or a Job")
        case .backoffLimit: ("the eviction exceeds the Job's backoff limit, so the Job fails", "raise the limit to allow a retry")
        case .jobPolicy:
            ("the Job's policy waits for the old pod until the node is deleted", "replace the machine, which frees the pod")
        case .displaced: ("a pod of a higher priority takes its place", "add room in the other zones, or raise its priority")
        case .webhook(let name): ("the webhook \(name) is down, and fails closed", "keep a pod of the webhook in another zone")
        case .namedNode: ("its template names the lost node", "use a node selector or affinity instead of nodeName")
        case .strandedVolume: ("no remaining node can mount its volume", "run replicas with their own volumes in other zones")
        case .attachedVolume: ("its volume stays attached until the node is deleted", elsewhere)
        case .unschedulable(.selection):
            ("no remaining node matches its node selector, affinity and tolerations", "add a matching node in another zone")
        case .unschedulable(.room): ("no remaining node has room", "add nodes in other zones, or lower the requests")
        case .unschedulable(.hostPort): ("its host port is taken on the remaining nodes", "add nodes in other zones, or use a Service")
        case .unschedulable(.antiAffinity):
            ("pod anti-affinity excludes the remaining nodes", "make the anti-affinity preferred, or add nodes that satisfy it")
        case .unschedulable(.affinity): ("no remaining node satisfies its pod affinity", "make the affinity preferred")
        case .unschedulable(.spread):
            ("its topology spread constraint excludes the remaining nodes", "set nodeTaintsPolicy: Honor, or use ScheduleAnyway")
        }
    }
}
