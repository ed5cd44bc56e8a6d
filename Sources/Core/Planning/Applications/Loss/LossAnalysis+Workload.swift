import Bootstrap
import ClusterModel

/// The effects of a loss on pods, applications, volumes and budgets.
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
            reaches = groups.all.indices.map { group in Set(groups.nodes(of: group).compactMap { nodes[$0] }.filter { isUp[$0] }) }
            for (group, up) in reaches.enumerated() {
                if let first = up.min() { byFirstNode[first, default: []].append(group) }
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

    private static let unreachable = Taint(key: "node.kubernetes.io/unreachable", effect: .noExecute)
    /// The seconds until Kubernetes gives up on a silent node: its longest default grace period.
    private static let detectionTime = 50
    /// The controllers that create a replacement while the old pod is still terminating.
    private static let replacingKinds: Set = ["ReplicaSet", "ReplicationController", "Job"]

    func evictions(in loss: Loss, hasAPI: Bool) -> Evictions {
        let delays = taintDelays(loss)
        let jobCauses = jobCauses(in: loss, delays: delays)
        var stranded: [Int: Bool] = [:]
        var result = Evictions()
        for node in loss.nodes.sorted() {
            let delay = delays[zone(of: node)]
            for number in podsByNode[node] {
                let pod = pods[number]
                let toleration = pod.placement.evictionDelay(by: Self.unreachable)
                let reaches = volumes.groups.groups(of: pod)
                for reach in reaches where stranded[reach] == nil { stranded[reach] = volumes.reaches[reach].isSubset(of: loss.nodes) }
                let isStranded = reaches.contains { stranded[$0] == true }
                if delay != nil, toleration != nil { result.pods.append(number) }
                var fate = Fate(pod: number, outcome: .waits, seconds: (delay ?? 0) + (toleration ?? 0))
                let kind = pod.controller?.kind
                if pod.isMirror || kind == "DaemonSet" {
                    fate.outcome = .endsWithNode
                } else if kind == nil {
                    fate.outcome = .lost
                    fate.cause = .noController
                } else if !hasAPI {
                    fate.cause = .noAPI
                } else if delay == nil || toleration == nil {
                    fate.cause = delay == nil ? .evictionsPaused : .toleration
                } else if let job = pod.job, let cause = jobCauses[job] {
                    fate.outcome = cause == .backoffLimit ? .lost : .waits
                    fate.cause = cause
                } else if !Self.replacingKinds.contains(kind ?? "") {
                    fate.cause = isStranded ? .strandedVolume : kind == "StatefulSet" ? .identity : .operatorOwned
                    if kind != "StatefulSet" { result.doubts[number] = ["how an operator replaces its pods"] }
                } else if let application = pod.application, templateNodes[application] == nodes[node].name {
                    fate.outcome = .pending
                    fate.cause = .namedNode
                } else if isStranded {
                    fate.outcome = .pending
                    fate.cause = .strandedVolume
                } else {
                    // A volume that is tied to a zone is a disk, and stays attached for as long as the old pod is terminating.
                    fate.outcome = reaches.isEmpty ? .moves : .pending
                    fate.cause = reaches.isEmpty ? nil : .attachedVolume
                    result.requests.append(Rescheduler.Request(pod: number, volumes: reaches))
                    var doubts = pod.traits?.rules?.ignored ?? []
                    if let job = pod.job, jobs[job]?.perIndex != nil {
                        doubts.append("earlier failures that count toward a Job's backoffLimitPerIndex")
                    }
                    if reaches.count < pod.claims?.count ?? 0 {
                        doubts.append("whether a volume without node affinity, such as a hostPath, can follow its pod")
                    }
                    if !doubts.isEmpty { result.doubts[number] = doubts }
                }
                result.fates.append(fate)
            }
        }
        return result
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
            let isPartial: Bool = down < counts.size && down > 2 && down * 100 >= counts.size * 55
            if isPartial, counts.size <= 50 { continue }
            delays[name] = Self.detectionTime + (isPartial ? 100 : 10) * lost.count
        }
        return delays
    }

    /// Returns the ready pods among these of each application that has too few others.
    func podsOfDownApplications(without ended: [Int]) -> [Application: [PodObservation]] {
        // Pods are large, so only those of the few applications that are down are copied.
        var ready: [Application: [Int]] = [:]
        for number in ended where pods[number].isServing {
            if let application = pods[number].application { ready[application, default: []].append(number) }
        }
        return ready.filter { application, lost in
            let before = serving[application] ?? 0
            let quorum = needs[application]?.quorum ?? 1
            // An application that runs without its quorum doesn't depend on one.
            return before - lost.count < (before >= quorum ? quorum : 1)
        }.mapValues { numbers in numbers.map { pods[$0] } }
    }

    func applicationFindings(_ loss: Loss, fates: [Fate]) -> [Finding] {
        let ended = fates.filter { $0.preemptor == nil || !pods[$0.pod].isPlaceholder }.map(\.pod)
        let gone = services.isEmpty ? [] : Set(ended)
        let down = podsOfDownApplications(without: ended)
        guard !down.isEmpty else { return serviceFindings(ended: gone) }
        let served = Dictionary(grouping: ended.filter { servicesByPod[$0] != nil }) { pods[$0].application }
        let preemptors = Dictionary(fates.compactMap { fate in fate.preemptor.map { (pods[fate.pod].application, $0) } }) { $1 }
        var recoveries: [Application: Int] = [:]
        for fate in fates where fate.outcome == .moves && pods[fate.pod].isServing {
            if let application = pods[fate.pod].application { recoveries[application] = min(recoveries[application] ?? .max, fate.seconds) }
        }
        return serviceFindings(ended: gone)
            + down.map { application, last -> Finding in
                let isDNS = application.namespace == "kube-system" && last.contains { $0.labels["k8s-app"] == "kube-dns" }
                let seconds = recoveries[application]
                let isExempt = exempt.contains(application) || last.allSatisfy { $0.traits?.allowsDowntime == true }
                let service = serviceOutliving(application, lost: served[application] ?? [], ended: gone)
                let isAccepted = isExempt || service != nil || !isDNS && seconds != nil && builtIn.contains(application)
                let left = (serving[application] ?? 0) - last.count
                let preemptor = preemptors[application].map { pods[$0].application?.description ?? "Pod \(pods[$0].title)" }
                let harm =
                    (preemptor.map { "is preempted by \($0), " } ?? "")
                    + (left == 0 ? "loses its last ready pod" : "keeps only \(left) of its \(needs[application]?.wanted ?? left) members")
                let duration = seconds.map { "is rescheduled within \(Seconds($0))" } ?? "stays down"
                let object = "\(application.kind.lowercased())/\(application.name)"
                // Slipway reads the annotations of only those controllers that have a path.
                let annotated = application.path == nil ? "its pods" : "it"
                let advice: Advice =
                    if let service {
                        "nothing to do: the Service \(service) keeps other ready pods"
                    } else if isAccepted {
                        isExempt ? "nothing to do: it allows downtime" : "nothing to do: it is a built-in add-on, and returns by itself"
                    } else if preemptor != nil {
                        "add room in the other zones, or raise its priority"
                    } else if isDNS {
                        "run workers in two zones, then spread the pods: "
                            + "\(command: "\(state.kubectl) rollout restart --namespace kube-system \(object)")"
                    } else {
                        "\(spreadingAdvice(for: application, readyPods: last.count + left, loss: loss)); "
                            + "to accept the downtime, annotate \(annotated) with \(Application.exemptionAnnotation)=true"
                    }
                return Finding(
                    kind: isDNS ? .dns : .application, isOutage: !isAccepted, subject: isDNS ? "DNS (\(application))" : "\(application)",
                    effect: "\(harm), and \(duration)", remedy: advice, recoverySeconds: seconds, applications: [application])
            }
    }

    private func spreadingAdvice(for application: Application, readyPods: Int, loss: Loss) -> String {
        if application.isDaemonSet { return "let it run on nodes in other zones too" }
        if templateNodes[application] != nil { return "run at least two replicas in different zones, without nodeName" }
        if readyPods == 1 { return "keep at least two replicas ready, in different zones" }
        if let needs = needs[application], needs.quorum > 1 {
            if readyPods < needs.wanted { return "bring back its members that are down" }
            return "spread its members evenly over at least three \(loss.kind == .zone ? "zones" : "workers")"
        }
        let key = loss.kind == .zone ? DesiredNodes.zoneLabel : "kubernetes.io/hostname"
        return "spread its pods with a topology spread constraint on \(key)"
    }

    func volumeFindings(_ loss: Loss) -> [Finding] {
        let stranded = loss.nodes.flatMap { volumes.byFirstNode[$0] ?? [] }.filter { volumes.reaches[$0].isSubset(of: loss.nodes) }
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
            if counts[key] == nil { keys.append(key) }
            counts[key, default: 0] += 1
        }
        return keys.map { key -> Finding in
            let count = TerminalText.counted(counts[key] ?? 0, "pod")
            let effect = key.outcome == .lost ? "is lost" : key.outcome == .pending ? "has \(count) pending" : "has \(count) not replaced"
            return Finding(
                kind: .pods, isOutage: false, subject: key.owner, effect: "\(effect): \(key.cause.reason)", remedy: key.cause.remedy)
        }
    }

    /// A budget doesn't prevent a loss, but the pods that stay down use it up. It is an outage if they leave fewer than it asks for.
    /// - Parameter trustsOperators: Whether operators are taken to replace their pods.
    func budgetFindings(_ fates: [Fate], trustsOperators: Bool) -> [Finding] {
        var missing: [Int: [Fate]] = [:]
        for fate in fates where fate.outcome != .moves && pods[fate.pod].isServing {
            for budget in budgetsByPod[fate.pod] { missing[budget, default: []].append(fate) }
        }
        return missing.filter { $0.value.count >= budgets[$0.key].disruptionsAllowed }.map { number, fates in
            let budget = budgets[number]
            // A DaemonSet wants no pod on a node that is gone.
            let needed = fates.count { fate in
                fate.outcome != .endsWithNode && !allowsDowntime(pods[fate.pod]) && !(trustsOperators && fate.cause == .operatorOwned)
            }
            let isBroken = needed > budget.disruptionsAllowed
            return Finding(
                kind: .budget, isOutage: isBroken, subject: "disruption budget \(budget.namespace)/\(budget.name)",
                effect: isBroken
                    ? "stays \(TerminalText.counted(needed - budget.disruptionsAllowed, "pod")) below its minimum"
                    : "allows no more evictions, so drains wait for the lost pods",
                remedy: isBroken
                    ? "run more replicas than the budget needs, spread them, and keep room for them"
                    : "put off rolling updates during such a loss, or run more replicas than the budget needs",
                applications: isBroken ? fates.compactMap { pods[$0.pod].application }.uniqued() : nil)
        }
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
