import Bootstrap
public import ClusterModel

/// Finds pods that get no node although the scheduler looks healthy. A pod that fits nowhere, or waits for its own volume, doesn't count.
extension ProbeRules {
    /// The seconds for which a pod must have waited. The scheduler retries a failed binding within ten.
    private static let bindingTimeout = 15
    private static let queueTimeout = 60

    /// Returns the problem and the name of its condition.
    var schedulingOutage: (condition: Condition.Name, problem: Problem)? {
        let machines = state.machines.controlPlane.map(\.name).sorted()
        let results = machines.compactMap { probes.machines[$0]?.result }
        guard let api = probes.api, let machine = machines.first, let now else { return nil }
        let waiting = pods.filter { $0.isStalled && api.queuedPods.contains($0.uid) && now - $0.created >= Self.bindingTimeout }
            .sorted { ($0.created, $0.title) < ($1.created, $1.title) }
        if let pod = waiting.first(where: { $0.bindingError?.contains("failed calling webhook") == true }), let error = pod.bindingError {
            guard !namesDeadWebhook(error) else { return nil }
            let cause = "pods such as \(pod.title) can't be scheduled: \(error)"
            return (.extensions, Problem(cluster, cause, webhookRemedy(for: error)).marked(.scheduling))
        }
        // A scheduler that has placed a newer pod works.
        let lastSuccess = pods.filter { $0.node != nil && !$0.isMirror }.map(\.created).max() ?? 0
        guard !results.contains(where: { $0.components[.scheduler]?.uptime ?? .max < Self.startupTime }),
            let pod = waiting.first(where: { $0.created > lastSuccess && now - $0.created >= Self.queueTimeout })
        else { return nil }
        let cause = "pods such as \(pod.title) can't be scheduled: \(pod.bindingError ?? "the scheduler hasn't tried for over a minute")"
        let remedy: Advice =
            pod.bindingError.flatMap {
                $0.contains("denied") ? "find the policy: \(state.kubectl) get \(Self.policyKinds(behind: $0))" : nil
            }
            ?? "\(readLog(of: NodeService.scheduler.rawValue, on: machine)); then \(restart(.scheduler, on: machine))"
        return (.controllers, Problem(cluster, cause, remedy).marked(.scheduling))
    }
}

extension PodObservation {
    /// Whether the pod has no node, and no scheduler has given a reason that lies in the pod.
    public var isStalled: Bool {
        node == nil && phase == "Pending" && !isEnding && (details?.unschedulable == nil || bindingError != nil)
    }

    /// Why the API refused to put the pod on the node that the scheduler had chosen.
    fileprivate var bindingError: String? { details?.unschedulable.flatMap { $0.contains("running Bind plugin") ? $0 : nil } }

    fileprivate var created: Int { traits?.created ?? 0 }
}
