import Addons
import ClusterModel
import Planning

/// Waits for a pod network that the spec's manifests install. Add-ons don't wait for its step, because some of its pods may need DNS.
extension AddonDriver {
    /// The interval at which the network's pods are inspected for progress.
    private static let networkRound: Duration = .seconds(90)

    /// Waits for the pod network, unless this workload or hook may be part of it. Its own timeout would otherwise expire while the
    /// network's images are still being pulled.
    func waitForPodNetwork(before object: JSONValue, state: ClusterState, cluster: any ClusterAccess, context: StepContext) async throws {
        let isBuiltIn = state.desired.spec.lists(addon: object["metadata"]?["labels"]?[Addon.label]?.text ?? "")
        let isOnHost = Addon.usesHostNetwork(object) || object["spec"]?["hostNetwork"] == .bool(true)
        if isBuiltIn || !isOnHost { try await waitForPodNetwork(state: state, cluster: cluster, context: context) }
    }

    /// Waits for the pod network if this workload installs it. Its pods can be ready without connecting anything.
    func waitForPodNetwork(after object: JSONValue, state: ClusterState, cluster: any ClusterAccess, context: StepContext) async throws {
        guard DesiredContent.mountsCNIConfiguration(object) else { return }
        try await waitForPodNetwork(state: state, cluster: cluster, context: context)
    }

    /// Waits until a node is ready, as long as pods on the host's network are starting.
    private func waitForPodNetwork(state: ClusterState, cluster: any ClusterAccess, context: StepContext) async throws {
        guard !state.desired.spec.network.connectsPods else { return }
        let lines = ProgressOnChange(context.progress)
        var pods: [PodObservation] = []
        var waited: Duration = .zero
        // One idle round isn't enough to give up: the last pod may have become ready just before the inspection.
        var idleRounds = 0
        while idleRounds < 2, waited < ClusterDriver.pullTimeout {
            let isUp = try await context.pollUntilDone(every: .seconds(1), for: Self.networkRound, lines: lines) {
                try await cluster.hasPodNetwork(state) ? nil : "waiting for the pod network"
            }
            if isUp { return }
            waited += Self.networkRound
            pods = try await cluster.explainedPods(namespace: nil).filter { $0.details?.usesHostNetwork == true && !$0.isFinished }
            idleRounds = pods.contains { $0.isStarting && !$0.isReady } ? 0 : idleRounds + 1
        }
        throw try await missingNetworkError(among: pods, state: state, cluster: cluster)
    }

    /// - Parameter pods: the pods on the host's network. No others can start.
    private func missingNetworkError(among pods: [PodObservation], state: ClusterState, cluster: any ClusterAccess) async throws
        -> SlipwayError
    {
        func error(_ cause: String, hint: Advice) -> SlipwayError {
            SlipwayError(.failed, doing: "waiting for the pod network", cause: "no node is ready, and \(cause)", hint: hint)
        }
        let unready = pods.filter { !$0.isReady }
        if let pod = unready.first(where: { $0.crash != nil }) ?? unready.first(where: { $0.waiting != nil }) ?? unready.first {
            let reason = pod.waiting ?? pod.details?.unschedulable ?? "it is \(pod.phase)"
            return await error(
                "\(pod.title) isn't either: \(reason)",
                hint: "\(command: "\(state.kubectl) describe pod --namespace \(pod.namespace) \(pod.name)")"
            ).quotingCrash(among: [pod], state: state, cluster: cluster)
        }
        guard let pod = pods.first(where: { $0.controller?.kind == "DaemonSet" }) ?? pods.first else {
            return error(
                "no pod runs that could install a network",
                hint: "add a pod network to manifests; its pods need hostNetwork, and must tolerate NoSchedule taints")
        }
        let conditions = try await cluster.nodes().first?.conditions ?? []
        return error(
            "kubelet reports: \(conditions.first { $0.type == "Ready" }?.message ?? "nothing")",
            hint: "check that the network writes a configuration to /etc/cni/net.d: "
                + "\(command: "\(state.kubectl) logs --namespace \(pod.namespace) \(pod.name) --all-containers")")
    }
}
