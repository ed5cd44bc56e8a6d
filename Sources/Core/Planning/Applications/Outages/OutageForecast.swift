public import ClusterModel

/// Finds the applications that a plan takes down, from the plan's steps and the cluster's pods. It doesn't matter which planner made it.
public struct OutageForecast {
    public struct Result: Sendable {
        public var outages: [Outage] = []
        /// The applications whose only pod is replaced by a rollout.
        public var startsFirst: [Application] = []

        public init() {}
    }

    /// An application whose outage is being looked for.
    private struct Candidate {
        let application: Application
        let ready: [PodObservation]
        /// Whether the user has accepted its downtime.
        let isWaived: Bool
        /// The ready pods that a new taint evicts.
        let tainted: [PodObservation]
        /// The clause that names that taint, or nil if there is none.
        let intolerance: String?

        func outage(_ cause: Outage.Cause, _ pods: [PodObservation], _ explanation: String, needsConsent: Bool = false) -> Outage {
            Outage(application, cause, pods: pods, explanation, needsConsent: needsConsent && !isWaived)
        }
    }

    private static let deselection = "the pods select a label that their nodes lose"

    private let plan: Plan
    private let state: ClusterState
    private let spec: ClusterSpec
    private let consents: Consents
    private let nodes: [String: NodeObservation]
    /// The pods on nodes that work.
    private let pods: [PodObservation]
    /// The position of each node's drain in the plan.
    private let drains: [String: Int]
    private let changes: [String: NodeChange]
    /// Whether the plan leaves no node for workloads, so that Kubernetes' own add-ons have nothing left to serve.
    private let leavesNoWorker: Bool
    /// The applications that also have a pod on a node that is down. The guard keeps their last ready pod until another one is ready.
    private let degraded: Set<Application>
    /// Each degraded application's pods on nodes that are down, and that the plan neither deletes nor brings back.
    private let lost: [Application: [PodObservation]]
    private let exempt: Set<Application>
    private let pinned: Set<Application>
    private let needs: [Application: Availability]
    private let unready: [Application: [PodObservation]]
    private var destinations: Destinations
    private var leaving: LeavingNodes
    private let singlePods: SinglePodForecast
    /// The pods whose replacements may start first.
    private var startingFirst: [Application: PodObservation] = [:]

    public static func result(for input: ForecastInput) -> Result {
        var result = Result()
        let hasPods = input.seen.cluster.workload?.pods.isEmpty == false
        guard !input.plan.takesClusterDown, input.plan.mayEndPods, hasPods else { return result }

        var forecast = OutageForecast(input)
        var outages = input.sharedVolumeOutages
        for (application, pods) in forecast.pods.filter(\.isServing).byApplication {
            if let outage = forecast.outage(of: application, ready: pods) {
                outages.append(outage)
            }
        }
        if !forecast.drains.isEmpty {
            forecast.accountForRoomAndQuotas(in: &outages, input: input)
        }

        result.outages = (forecast.rejections + outages).sorted {
            ($0.application, $0.cause.rawValue) < ($1.application, $1.cause.rawValue)
        }
        result.startsFirst = forecast.startingFirst.keys.sorted()
        return result
    }

    /// Rehearses the drains, adds the outages that a lack of room or a quota causes, and corrects those that were found without it.
    private mutating func accountForRoomAndQuotas(in outages: inout [Outage], input: ForecastInput) {
        let stranded = outages.filter { $0.cause == .nowhereToGo || ($0.cause == .noOtherNode && input.plan.isDeferred) }
        let pausing = Set(outages.filter { $0.cause == .noOtherNode }.map(\.application))
        let room = RoomForecast(input, destinations: destinations, ignoring: Set(stranded.map(\.application)))
        let shortages = (input.quotaOutages + room.outages).uniqued { "\($0.application) \($0.cause)" }

        let withoutSecondPod = room.findings.withoutSecondPod
        for index in outages.indices where withoutSecondPod.contains(outages[index].application) {
            outages[index].mayPass = false
        }
        for application in withoutSecondPod {
            guard let pod = startingFirst.removeValue(forKey: application) else { continue }
            outages.append(singlePods.outage(of: application, pod: pod, because: .noRoom))
        }

        outages += shortages.filter { outage in
            guard outage.cause == .blocked else { return true }
            // The guard holds back no pod of an application whose outage it has announced, but a budget does.
            let isGuarded = !pausing.contains(outage.application) && input.consents.skipsPodWait != true
            return isGuarded || needs[outage.application]?.allowedDisruptions != nil
        }

        let lasting = Set(shortages.filter(\.needsConsent).map(\.application))
        outages.removeAll { $0.cause == .singleReplica && lasting.contains($0.application) }
        for application in lasting {
            startingFirst[application] = nil
        }
    }

    private init(_ input: ForecastInput) {
        let plan = input.plan
        let seen = input.seen
        let state = input.state
        let consents = input.consents
        self.plan = plan
        self.state = state
        self.spec = input.spec
        self.consents = consents
        self.exempt = input.exempt
        pinned = input.pinned
        singlePods = SinglePodForecast(input)
        needs = input.availabilities
        unready = input.pods.filter { !$0.isReady }.byApplication

        let serving = seen.machines(where: \.runsPods)
        let working = seen.cluster.nodes.filter { serving.contains($0.name) }
        let nodes = working.keyed(by: \.name)
        self.nodes = nodes
        pods = (seen.cluster.workload?.pods ?? []).filter { nodes[$0.node ?? ""] != nil }

        let drainSteps = plan.steps.enumerated().filter { $0.element.action.name == .drainNode }
        drains = Dictionary(drainSteps.map { ($0.element.address.name, $0.offset) }, uniquingKeysWith: min)
        changes = plan.admissions.reduce(into: [:]) { changes, admission in
            changes[admission.key] = nodes[admission.key].map { NodeChange(of: $0, to: admission.value) }
        }
        leavesNoWorker = input.leavesNoWorker

        let unlisted = plan.targets(of: .deleteNode)
        let stuck = input.podsStuck(outside: nodes, unlisted: unlisted)
        degraded = Set(stuck.compactMap(\.application))
        let repaired = unlisted.union(plan.admissions.keys)
        lost = stuck.filter { !repaired.contains($0.node ?? "") }.byApplication

        destinations = Destinations(after: plan, seen: seen)
        leaving = LeavingNodes(of: plan, seen: seen, destinations: destinations)
        if !drains.isEmpty {
            destinations.equip(input)
        }
    }

    private func evictingTaint(of pod: PodObservation) -> Taint? { changes[pod.node ?? ""]?.evictingTaint(of: pod) }

    private func isDrained(_ pod: PodObservation) -> Bool { drains[pod.node ?? ""] != nil }

    private func candidate(_ application: Application, ready: [PodObservation]) -> Candidate {
        let isWaived =
            consents.skipsPodWait == true || exempt.contains(application) || ready.allSatisfy { $0.traits?.allowsDowntime == true }
        let tainted = ready.filter { evictingTaint(of: $0) != nil }
        let intolerance = tainted.first.flatMap(evictingTaint).map { "the pods don't tolerate the taint \($0)" }
        return Candidate(application: application, ready: ready, isWaived: isWaived, tainted: tainted, intolerance: intolerance)
    }

    /// Returns the application's outage, or nil if it stays up. Adds it to `startingFirst` if its only pod's replacement may start first.
    private mutating func outage(of application: Application, ready: [PodObservation]) -> Outage? {
        let candidate = candidate(application, ready: ready)
        guard !application.isDaemonSet else { return daemonSetOutage(of: candidate) }
        let evicted = ready.filter { isDrained($0) || evictingTaint(of: $0) != nil }
        guard !evicted.isEmpty else { return labelOutage(of: candidate) }

        let choices = evicted.map { destinations.choice(for: $0) }
        let stranded = zip(evicted, choices).compactMap { pod, choice in choice == .none ? pod : nil }
        guard stranded.isEmpty else { return strandedOutage(of: candidate, stranded: stranded) }
        if let outage = onlyNodeOutage(of: candidate, evicted: evicted, choices: choices) {
            return outage
        }

        let obstacle: RolloutPolicy.Obstacle? =
            if ready.count == 1 {
                singlePods.obstacle(toReplacing: ready[0], of: application, unready: unready[application] ?? [])
            } else {
                .replicas
            }
        if obstacle == nil {
            startingFirst[application] = ready[0]
        }

        if let intolerance = candidate.intolerance {
            return candidate.outage(.taint, candidate.tainted, "\(intolerance), and move to other nodes")
        }
        if let outage = blockedOutage(of: candidate, evicted: evicted) {
            return outage
        }
        guard ready.count == 1, candidate.isWaived || !degraded.contains(application) else { return nil }
        return obstacle.map { singlePods.outage(of: application, pod: ready[0], because: $0) }
    }

    /// Returns the outage of a DaemonSet whose pods end because of their nodes' new taints or labels.
    private func daemonSetOutage(of candidate: Candidate) -> Outage? {
        let ended = candidate.ready.filter { changes[$0.node ?? ""]?.ends($0) == true }
        guard !ended.isEmpty else { return nil }
        let isEverywhere = ended.count == candidate.ready.count
        let cause: Outage.Cause = candidate.intolerance == nil ? .label : .taint
        let reason = candidate.intolerance ?? Self.deselection
        let share = isEverywhere ? "all" : "some"
        return candidate.outage(cause, ended, "\(reason), and \(share) of them end", needsConsent: isEverywhere)
    }

    /// Returns the outage of pods that stay on nodes which they no longer select.
    private func labelOutage(of candidate: Candidate) -> Outage? {
        let deselected = candidate.ready.filter { changes[$0.node ?? ""]?.deselects($0) == true }
        guard !deselected.isEmpty else { return nil }
        return candidate.outage(.label, deselected, "\(Self.deselection), and run only until kubelet restarts")
    }

    /// Returns the outage of evicted pods that no node can take.
    private func strandedOutage(of candidate: Candidate, stranded: [PodObservation]) -> Outage {
        if let intolerance = candidate.intolerance {
            return candidate.outage(.taint, stranded, "\(intolerance), and no other node can take them", needsConsent: true)
        }
        if plan.isDeferred(by: .hostInUse) {
            return candidate.outage(.noOtherNode, stranded, "down until the host has joined again")
        }
        if pinned.contains(candidate.application) {
            var outage = candidate.outage(.nowhereToGo, stranded, "the pods' template names a node that is deleted", needsConsent: true)
            outage.remedy = "take nodeName out of its template, or keep the node with update.strategy: inPlace"
            return outage
        }

        let volumes = stranded.map(destinations.volumes.groups)
        let allUseMachineVolumes = volumes.allSatisfy { $0.contains(where: destinations.volumes.isOfMachine) }
        // The user has agreed to lose those volumes, but not that the other replicas go with them.
        let losesAllReplicas = candidate.ready.count > 1 && stranded.count == candidate.ready.count
        let isAgreed = allUseMachineVolumes && !losesAllReplicas
        let isIdle = leavesNoWorker && candidate.application.namespace == Validation.systemNamespace
        let usesVolumes = volumes.contains { !$0.isEmpty }
        let task = usesVolumes ? "mount the pods' volumes" : "take the pods"
        return candidate.outage(.nowhereToGo, stranded, "no remaining node can \(task)", needsConsent: !isAgreed && !isIdle)
    }

    /// Returns the outage of an application whose pods all end up on one node, which is then drained too.
    /// - Parameter choices: the destinations of each evicted pod.
    private mutating func onlyNodeOutage(of candidate: Candidate, evicted: [PodObservation], choices: [Destinations.Choice]) -> Outage? {
        guard evicted.count == candidate.ready.count else { return nil }
        guard case .only(let node, let isAvoidable) = choices[0], let turn = drains[node] else { return nil }
        guard choices.allSatisfy({ $0 == choices[0] }) else { return nil }
        let isDrainedLast = evicted.allSatisfy { (drains[$0.node ?? ""] ?? 0) <= turn }
        guard isDrainedLast else { return nil }
        let canWaitElsewhere = evicted.allSatisfy { leaving.canTake($0, whileDraining: node) }
        guard !canWaitElsewhere else { return nil }

        let reason = isAvoidable ? "the other nodes are cordoned or not ready" : "no other node can take the pods"
        let needsConsent = isAvoidable && candidate.ready.count > 1 && consents.isForced != true
        var outage = candidate.outage(
            .noOtherNode, evicted, "down while \(node) is out of service, because \(reason)", needsConsent: needsConsent)
        outage.nodes = [node]
        return outage
    }

    /// Returns the outage of an application whose pods the guard would hold back.
    private func blockedOutage(of candidate: Candidate, evicted: [PodObservation]) -> Outage? {
        guard !candidate.isWaived, consents.isForced != true else { return nil }
        let application = candidate.application

        if !degraded.contains(application), let blocker = blocker(of: application, ready: candidate.ready, evicted: evicted) {
            // A pod that is replaced or still starting may become ready in time.
            let isCertain = unready[application]?.allSatisfy { $0.crash != nil && !isDrained($0) } == true
            let explanation = "a drain gets stuck unless more pods become ready, because \(blocker)"
            var outage = candidate.outage(.blocked, evicted, explanation, needsConsent: isCertain)
            outage.remedy = "fix the pods, or annotate the application with \(Application.exemptionAnnotation)=true if they are standbys"
            return outage
        }

        guard let pod = lostPod(of: application, ready: candidate.ready.count) else { return nil }
        let explanation = "a drain gets stuck for as long as \(pod.name) is on \(pod.node ?? ""), which is down"
        var outage = candidate.outage(.blocked, evicted, explanation)
        outage.remedy = "repair or replace that machine first"
        return outage
    }

    /// Returns why the guard would evict none of these pods while the application stays as it is.
    private func blocker(of application: Application, ready: [PodObservation], evicted: [PodObservation]) -> String? {
        guard let needs = needs[application], let others = unready[application] else { return nil }
        let counts = "\(ready.count) of \(needs.wanted) pods are ready"
        if let lower = evicted.lazy.compactMap({ needs.member(holdingUp: $0, among: others) }).first {
            return "\(counts), and no member after \(lower.name) would be created again"
        }
        if let newest = needs.unreadyNewest(among: ready + others) {
            let failsToStart = newest.waiting != nil || newest.crash != nil
            if failsToStart, newest.predictsFailure(of: evicted) {
                return "\(counts), and its new pods don't start"
            }
        }
        let canSpareOne = ready.count > needs.minimum(usual: ready.count)
        return canSpareOne ? nil : "\(counts), and it can't spare another"
    }

    /// Returns a StatefulSet's member on a dead node, if the guard would wait for it. Other controllers replace such a pod by themselves.
    private func lostPod(of application: Application, ready: Int) -> PodObservation? {
        guard application.kind == "StatefulSet", let needs = needs[application], let members = lost[application] else { return nil }
        return ready <= needs.minimum(usual: ready) ? members.first : nil
    }

    /// The pods that a restarted kubelet would reject.
    private var rejections: [Outage] {
        let podsByNode = Dictionary(grouping: pods) { $0.node ?? "" }
        var rejected: [Application: (pods: [PodObservation], explanation: String)] = [:]
        for name in plan.targets(of: .installContent).sorted() where drains[name] == nil {
            guard let machine = state.machines[name], let node = nodes[name] else { continue }
            let admission = KubeletAdmission(of: machine.definition, in: spec)
            guard let rejection = admission.rejection(among: podsByNode[name] ?? [], on: node) else { continue }
            for pod in rejection.pods {
                let owner = pod.application ?? Application(namespace: pod.namespace, kind: "Pod", name: pod.name, apiVersion: "v1")
                rejected[owner, default: ([], "kubelet on \(name) would reject pods, because \(rejection.reason)")].pods.append(pod)
            }
        }
        return rejected.map { owner, rejection in
            Outage(owner, .limit, pods: rejection.pods, rejection.explanation, needsConsent: consents.skipsPodWait != true)
        }
    }
}

extension ForecastInput {
    fileprivate var leavesNoWorker: Bool {
        if plan.newMachines.contains(where: { $0.role == .worker }) {
            return false
        }
        let deleted = plan.targets(of: .deleteMachine)
        return !state.machines.values.contains { $0.role == .worker && !deleted.contains($0.name) }
    }

    /// Returns the pods on nodes that are down, and that their applications still wait for.
    /// - Parameter unlisted: the nodes that the plan deletes.
    fileprivate func podsStuck(outside workingNodes: [String: NodeObservation], unlisted: Set<String>) -> [PodObservation] {
        (seen.cluster.workload?.pods ?? []).filter { pod in
            guard let node = pod.node, workingNodes[node] == nil, !pod.isFinished else { return false }
            // A forced drain stops waiting for a pod whose node stays.
            guard consents.isForced != true || unlisted.contains(node) else { return false }
            // Only a StatefulSet has yet to replace a pod that is terminating.
            return !pod.isEnding || pod.controller?.kind == "StatefulSet"
        }
    }

    /// The applications whose pods all use one moved volume. They needn't be ready, because an interrupted move may have stopped them.
    fileprivate var sharedVolumeOutages: [Outage] {
        guard let moves = plan.volumeMoves else { return [] }
        return pods.byApplication.compactMap { application, pods in
            guard pods.count > 1 else { return nil }
            let sharedMove = moves.first { move in pods.allSatisfy { $0.uses(anyOf: move.claims) } }
            guard let move = sharedMove else { return nil }
            var outage = Outage(
                application, .noOtherNode, pods: pods, "down while the volume that its pods share is moved", needsConsent: false)
            outage.nodes = [move.from]
            return outage
        }
    }

    fileprivate var quotaOutages: [Outage] {
        guard !quotaLimits.isEmpty else { return [] }
        return evictedPods.compactMap { application, pod in
            guard case .noReplacement(let reason) = quotaLimits[application] else { return nil }
            let explanation = "an evicted pod wouldn't be created again: \(TerminalText.clean(reason))"
            var outage = Outage(application, .noRoom, pods: [pod], explanation, needsConsent: consents.skipsPodWait != true)
            outage.remedy = "change the quota, or the pods' requests"
            return outage
        }
    }
}

extension Outage {
    init(_ application: Application, _ cause: Cause, pods: [PodObservation], _ explanation: String, needsConsent: Bool) {
        self.init(
            application: application, cause: cause, pods: pods.map(\.name).sorted(), nodes: Set(pods.compactMap(\.node)).sorted(),
            explanation: explanation, needsConsent: needsConsent)
    }
}

extension Plan {
    /// Whether a step may end pods on a machine that existed before the plan.
    public var mayEndPods: Bool {
        let created = targets(of: .createMachine)
        return steps.contains { step in
            guard !created.contains(step.machineName) else { return false }
            return step.terminatesPods || [.drainNode, .installContent, .admitNode].contains(step.action.name)
        }
    }
}
