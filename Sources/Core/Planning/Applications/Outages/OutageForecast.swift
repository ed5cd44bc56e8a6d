public import ClusterModel

/// Finds the applications that a plan takes down, from the plan's steps and the cluster's pods. It doesn't matter which planner made it.
public struct OutageForecast {
    public struct Result: Sendable {
        public var outages: [Outage] = []
        /// The applications whose only pod is replaced by a rollout.
        public var startsFirst: [Application] = []

        public init() {}
    }

    private let plan: Plan
    private let state: ClusterState
    private let spec: ClusterSpec
    private let drain: DrainOverrides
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
    private let singlePods: SinglePodForecast
    /// The pods whose replacements may start first.
    private var startingFirst: [Application: PodObservation] = [:]

    public static func result(for input: ForecastInput) -> Result {
        var result = Result()
        guard !input.plan.takesClusterDown, input.plan.mayEndPods, input.seen.cluster.workload?.pods.isEmpty == false else { return result }
        var forecast = OutageForecast(input)
        var outages = input.sharedVolumeOutages
        for (application, pods) in forecast.pods.filter(\.isServing).byApplication {
            if let outage = forecast.outage(of: application, pods: pods) { outages.append(outage) }
        }
        if !forecast.drains.isEmpty {
            let stranded = outages.filter { $0.cause == .nowhereToGo || $0.cause == .noOtherNode && input.plan.isDeferred }
            let pausing = Set(outages.filter { $0.cause == .noOtherNode }.map(\.application))
            let room = RoomForecast(input, destinations: forecast.destinations, ignoring: Set(stranded.map(\.application)))
            let more = (input.quotaOutages + room.outages).uniqued { "\($0.application) \($0.cause)" }
            for index in outages.indices where room.findings.withoutSecondPod.contains(outages[index].application) {
                outages[index].mayPass = false
            }
            for application in room.findings.withoutSecondPod {
                guard let pod = forecast.startingFirst.removeValue(forKey: application) else { continue }
                outages.append(forecast.singlePods.outage(of: application, pod: pod, because: .noRoom))
            }
            // The guard holds back no pod of an application whose outage it has announced, but a budget does.
            outages += more.filter { outage in
                let isGuarded = !pausing.contains(outage.application) && input.drain.skipsPodWait != true
                return outage.cause != .blocked || isGuarded || forecast.needs[outage.application]?.allowedDisruptions != nil
            }
            let lasting = Set(more.filter(\.needsConsent).map(\.application))
            outages.removeAll { $0.cause == .singleReplica && lasting.contains($0.application) }
            for application in lasting { forecast.startingFirst[application] = nil }
        }
        result.outages = (forecast.rejections + outages).sorted {
            ($0.application, $0.cause.rawValue) < ($1.application, $1.cause.rawValue)
        }
        result.startsFirst = forecast.startingFirst.keys.sorted()
        return result
    }

    private init(_ input: ForecastInput) {
        let plan = input.plan
        let seen = input.seen
        let state = input.state
        let drain = input.drain
        self.plan = plan
        self.state = state
        self.spec = input.spec
        self.drain = drain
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
        drains = Dictionary(
            plan.steps.enumerated().filter { $0.element.action.name == .drainNode }.map { ($0.element.address.name, $0.offset) },
            uniquingKeysWith: min)
        changes = plan.admissions.reduce(into: [:]) { changes, admission in
            changes[admission.key] = nodes[admission.key].map { NodeChange(of: $0, to: admission.value) }
        }
        let deleted = plan.targets(of: .deleteMachine)
        leavesNoWorker =
            !plan.newMachines.contains { $0.role == .worker }
            && !state.machines.values.contains { $0.role == .worker && !deleted.contains($0.name) }
        let unlisted = plan.targets(of: .deleteNode)
        let stuck = (seen.cluster.workload?.pods ?? []).filter { pod in
            guard let node = pod.node, nodes[node] == nil, !pod.isFinished else { return false }
            // A forced drain stops waiting for a pod whose node stays.
            guard drain.isForced != true || unlisted.contains(node) else { return false }
            // Only a StatefulSet has yet to replace a pod that is terminating.
            return !pod.isEnding || pod.controller?.kind == "StatefulSet"
        }
        degraded = Set(stuck.compactMap(\.application))
        let repaired = unlisted.union(plan.admissions.keys)
        lost = stuck.filter { !repaired.contains($0.node ?? "") }.byApplication
        destinations = Destinations(after: plan, seen: seen)
        if !drains.isEmpty { destinations.equip(input) }
    }

    private func evictingTaint(of pod: PodObservation) -> Taint? { changes[pod.node ?? ""]?.evictingTaint(of: pod) }

    /// - Parameter all: the application's ready pods.
    private mutating func outage(of application: Application, pods all: [PodObservation]) -> Outage? {
        let isWaived = drain.skipsPodWait == true || exempt.contains(application) || all.allSatisfy { $0.traits?.allowsDowntime == true }
        func outage(_ cause: Outage.Cause, _ pods: [PodObservation], _ explanation: String, needsConsent: Bool = false) -> Outage {
            Outage(application, cause, pods: pods, explanation, needsConsent: needsConsent && !isWaived)
        }
        let tainted = all.filter { evictingTaint(of: $0) != nil }
        let intolerance = tainted.first.flatMap(evictingTaint).map { "the pods don't tolerate the taint \($0)" }
        let deselected = all.filter { changes[$0.node ?? ""]?.deselects($0) == true }
        let deselection = "the pods select a label that their nodes lose"
        if application.isDaemonSet {
            let lost = all.filter { changes[$0.node ?? ""]?.ends($0) == true }
            guard !lost.isEmpty else { return nil }
            let isEverywhere = lost.count == all.count
            return outage(
                intolerance == nil ? .label : .taint, lost,
                "\(intolerance ?? deselection), and \(isEverywhere ? "all" : "some") of them end",
                needsConsent: isEverywhere)
        }
        let ended = all.filter { drains[$0.node ?? ""] != nil || evictingTaint(of: $0) != nil }
        guard !ended.isEmpty else {
            return deselected.isEmpty ? nil : outage(.label, deselected, "\(deselection), and run only until kubelet restarts")
        }
        let choices = ended.map { destinations.choice(for: $0) }
        let stranded = zip(ended, choices).filter { $0.1 == .none }.map(\.0)
        if !stranded.isEmpty {
            if let intolerance { return outage(.taint, stranded, "\(intolerance), and no other node can take them", needsConsent: true) }
            if plan.isDeferred(by: .hostInUse) { return outage(.noOtherNode, stranded, "down until the host has joined again") }
            if pinned.contains(application) {
                var found = outage(.nowhereToGo, stranded, "the pods' template names a node that is deleted", needsConsent: true)
                found.remedy = "take nodeName out of its template, or keep the node with update.strategy: inPlace"
                return found
            }
            let volumes = stranded.map(destinations.volumes.groups)
            // The user has agreed to lose those volumes, but not that the other replicas go with them.
            let losesVolumes =
                volumes.allSatisfy { $0.contains(where: destinations.volumes.isOfMachine) }
                && (all.count == 1 || stranded.count < all.count)
            let isIdle = leavesNoWorker && application.namespace == Validation.systemNamespace
            return outage(
                .nowhereToGo, stranded,
                "no remaining node can \(volumes.contains { !$0.isEmpty } ? "mount the pods' volumes" : "take the pods")",
                needsConsent: !losesVolumes && !isIdle)
        }
        if ended.count == all.count, case .only(let node, let isAvoidable) = choices[0], let turn = drains[node],
            choices.allSatisfy({ $0 == choices[0] }), ended.allSatisfy({ drains[$0.node ?? ""] ?? 0 <= turn })
        {
            var found = outage(
                .noOtherNode, ended,
                "down while \(node) is out of service, because "
                    + (isAvoidable ? "the other nodes are cordoned or not ready" : "no other node can take the pods"),
                needsConsent: isAvoidable && all.count > 1 && drain.isForced != true)
            found.nodes = [node]
            return found
        }
        let obstacle =
            all.count == 1 ? singlePods.obstacle(toReplacing: all[0], of: application, unready: unready[application] ?? []) : .replicas
        if obstacle == nil { startingFirst[application] = all[0] }
        if let intolerance { return outage(.taint, tainted, "\(intolerance), and move to other nodes") }
        if !isWaived, drain.isForced != true, !degraded.contains(application),
            let blocker = blocker(of: application, ready: all, evicted: ended)
        {
            // A pod that is replaced or still starting may become ready in time.
            let isCertain = unready[application]?.allSatisfy { $0.crash != nil && drains[$0.node ?? ""] == nil } == true
            var found = outage(
                .blocked, ended, "a drain gets stuck unless more pods become ready, because \(blocker)", needsConsent: isCertain)
            found.remedy = "fix the pods, or annotate the application with \(Application.exemptionAnnotation)=true if they are standbys"
            return found
        }
        if !isWaived, drain.isForced != true, let pod = lostPod(of: application, ready: all.count) {
            let explanation = "a drain gets stuck for as long as \(pod.name) is on \(pod.node ?? ""), which is down"
            var found = outage(.blocked, ended, explanation)
            found.remedy = "repair or replace that machine first"
            return found
        }
        guard all.count == 1, isWaived || !degraded.contains(application) else { return nil }
        return obstacle.map { singlePods.outage(of: application, pod: all[0], because: $0) }
    }

    /// Returns why the guard would evict none of these pods while the application stays as it is.
    private func blocker(of application: Application, ready: [PodObservation], evicted: [PodObservation]) -> String? {
        guard let needs = needs[application], let others = unready[application] else { return nil }
        let counts = "\(ready.count) of \(needs.wanted) pods are ready"
        if let lower = evicted.lazy.compactMap({ needs.member(holdingUp: $0, among: others) }).first {
            return "\(counts), and no member after \(lower.name) would be created again"
        }
        if let newest = needs.unreadyNewest(among: ready + others), newest.waiting != nil || newest.crash != nil,
            newest.predictsFailure(of: evicted)
        {
            return "\(counts), and its new pods don't start"
        }
        return ready.count > needs.minimum(usual: ready.count) ? nil : "\(counts), and it can't spare another"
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
            guard let machine = state.machines[name], let node = nodes[name],
                let rejection = KubeletAdmission(of: machine.design, in: spec).rejection(among: podsByNode[name] ?? [], on: node)
            else { continue }
            for pod in rejection.pods {
                let owner = pod.application ?? Application(namespace: pod.namespace, kind: "Pod", name: pod.name, apiVersion: "v1")
                rejected[owner, default: ([], "kubelet on \(name) would reject pods, because \(rejection.reason)")].pods.append(pod)
            }
        }
        return rejected.map { Outage($0.key, .limit, pods: $0.value.pods, $0.value.explanation, needsConsent: drain.skipsPodWait != true) }
    }
}

extension ForecastInput {
    /// The applications whose pods all use one moved volume. They needn't be ready, because an interrupted move may have stopped them.
    fileprivate var sharedVolumeOutages: [Outage] {
        guard let moves = plan.volumeMoves else { return [] }
        return pods.byApplication.compactMap { application, pods in
            guard pods.count > 1, let move = moves.first(where: { move in pods.allSatisfy { $0.uses(anyOf: move.claims) } }) else {
                return nil
            }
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
            var outage = Outage(application, .noRoom, pods: [pod], explanation, needsConsent: drain.skipsPodWait != true)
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
            !created.contains(step.machineName)
                && (step.terminatesPods || [.drainNode, .installContent, .admitNode].contains(step.action.name))
        }
    }
}

extension DrainOverrides {
    /// The losses that these options allow.
    public var consents: [Plan.Consent] {
        Plan.Consent.allCases.filter { consent in
            switch consent {
            case .forceDrain: isForced == true
            case .skipPodWait: skipsPodWait == true
            case .deleteEmptyDirData: deletesEmptyDirData
            case .deleteUnmanagedPods: deletesUnmanagedPods
            case .moveVolumes: movesVolumes == true
            case .deleteVolumes: deletesVolumes == true
            case .deleteCustomObjects: deletesCustomObjects == true
            case .deleteManifestData: deletesManifestData == true
            case .overwriteManifestData: overwritesManifestData == true
            }
        }
    }

    /// Returns whether these options or the spec allow the loss of an object's data.
    public func allows(_ consent: Plan.Consent, for title: String, in spec: ClusterSpec) -> Bool {
        // Deleting a CRD deletes its objects anyway.
        consents.contains(consent) || consent == .deleteCustomObjects && deletesManifestData == true
            || spec.allowDataLoss?.contains(title) == true
    }
}
