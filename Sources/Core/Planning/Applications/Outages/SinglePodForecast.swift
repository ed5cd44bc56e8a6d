import ClusterModel

/// Predicts what a drain does with an application's only pod.
struct SinglePodForecast {
    private let input: ForecastInput
    private let workingNodes: Set<String>
    /// The budgets that forbid a replacement, by namespace.
    private let budgets: [String: [DisruptionBudget]]

    init(_ input: ForecastInput) {
        self.input = input
        workingNodes = input.seen.machines(where: \.isWorking).union(input.returning)
        let forbidding = (input.seen.cluster.workload?.budgets ?? []).filter { $0.forbidsReplacement == true }
        budgets = Dictionary(grouping: forbidding, by: \.namespace)
    }

    /// Returns nil if a new pod starts first, provided that a node can take it.
    /// - Parameter unready: the application's other pods.
    func obstacle(toReplacing pod: PodObservation, of application: Application, unready: [PodObservation]) -> RolloutPolicy.Obstacle? {
        if let reason = reasonToOnlyEvict(pod) {
            return reason
        }
        guard let policy = input.policies[application] else { return .kind }
        if let obstacle = policy.obstacle(toReplacing: pod, among: [pod] + unready, budgets: budgets[pod.namespace] ?? []) {
            return obstacle
        }
        guard uses(\.startFirst, for: pod) else { return .turnedOff }
        return input.quotaLimits[application] == nil ? nil : .quota
    }

    func outage(of application: Application, pod: PodObservation, because obstacle: RolloutPolicy.Obstacle) -> Outage {
        var explanation =
            if obstacle == .budget {
                "holds up the drain, because \(obstacle.rawValue), and is down if it is evicted"
            } else {
                "down until the only ready pod has been replaced, because \(obstacle.rawValue)"
            }
        if pullsImagesFirst(for: pod, of: application, despite: obstacle) {
            explanation += "; the images are pulled first"
        }
        var outage = Outage(application, .singleReplica, pods: [pod], explanation, needsConsent: false)
        outage.mayPass = obstacle.mayPass
        return outage
    }

    private func pullsImagesFirst(for pod: PodObservation, of application: Application, despite obstacle: RolloutPolicy.Obstacle) -> Bool {
        // A quota is likely to reject the pod that pulls them.
        guard obstacle != .quota, reasonToOnlyEvict(pod) == nil else { return false }
        let wanted = input.needs[application]?.wanted ?? 1
        return wanted == 1 && uses(\.pullFirst, for: pod)
    }

    private func reasonToOnlyEvict(_ pod: PodObservation) -> RolloutPolicy.Obstacle? {
        if input.consents.skipsPodWait == true || input.isExempt(pod) {
            return .waived
        }
        if input.consents.onlyEvicts == true {
            return .earlierPlan
        }
        return workingNodes.contains(pod.node ?? "") ? nil : .repair
    }

    private func uses(_ setting: KeyPath<UpdateSpec, Bool?>, for pod: PodObservation) -> Bool {
        input.spec.uses(setting, on: input.state.machines[pod.node ?? ""])
    }
}
