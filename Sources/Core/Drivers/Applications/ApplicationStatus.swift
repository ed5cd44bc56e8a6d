package import ClusterModel

/// An application's pods at one moment, and how many it wants.
package struct ApplicationStatus: Sendable {
    /// The number of ready pods above which the controller's count is trusted. Listing a DaemonSet for each of its nodes would be quadratic.
    private static let listedPods = 32

    package let application: Application
    package var wanted: Int
    /// The pods that haven't finished, or nil if so many are ready that they weren't listed.
    var pods: [PodObservation]?
    /// The controller's count of ready pods, which lags behind the pods.
    var reportedReady = 0
    /// A pod that can't become ready because its node is down. The guard sets it when it has to wait for the application.
    var stuckPod: PodObservation?

    package var isRunning: Bool { pods?.contains(where: \.isServing) ?? true }

    /// A pod that should be ready and isn't.
    var unreadyPod: PodObservation? { pods?.filter { !$0.isReady && !$0.isEnding }.max { $0.created < $1.created } }

    /// Returns nil if the application no longer exists, or if the user has exempted it.
    /// - Parameter discounting: the number of ready pods that the caller is about to end, or has just ended.
    package static func read(_ application: Application, discounting: Int = 0, from cluster: any ClusterAccess) async throws -> Self? {
        var status = Self(application: application, wanted: 0)
        var labels: [String: String] = [:]
        if let path = application.path {
            guard let object = try await cluster.get(path: path),
                object["metadata"]?["annotations"]?[Application.exemptionAnnotation]?.text != "true"
            else { return nil }
            status.wanted = Rollout(object).wanted
            if application.isDaemonSet { status.wanted = object["status"]?["desiredNumberScheduled"]?.number ?? 0 }
            status.reportedReady = object["status"]?[application.isDaemonSet ? "numberReady" : "readyReplicas"]?.number ?? 0
            guard status.reportedReady <= listedPods + discounting else { return status }
            labels = object["spec"]?["selector"]?["matchLabels"]?.members.compactMapValues(\.text) ?? [:]
        }
        let pods = try await cluster.pods(namespace: application.namespace, labels: labels)
            .filter { $0.application == application && !$0.isFinished }
        status.pods = pods
        guard application.path == nil else { return status }
        // Only the operator knows how many pods a custom resource wants.
        status.wanted = pods.count
        return pods.isEmpty ? nil : status
    }

    /// Returns an error that adds to `problem` why the application's missing pods aren't ready, and how to get past it.
    /// - Parameter controller: the controller of the pods, whose events explain why it can't create one.
    package func refusal(
        doing: String, problem: String, controller: PodObservation.Controller?, state: ClusterState, cluster: any ClusterAccess
    ) async -> SlipwayError {
        let pod = unreadyPod
        let (kind, name) = pod.map { ("Pod", $0.name) } ?? (controller?.kind ?? application.kind, controller?.name ?? application.name)
        let event = (try? await cluster.events(kind: kind, name: name))?.last { $0.hasPrefix("Warning ") }?.dropFirst("Warning ".count)
        let reason = event.map(String.init) ?? pod?.waiting ?? pod?.details?.unschedulable
        let detail =
            if let stuckPod, pod == nil || pod?.uid == stuckPod.uid {
                ""
            } else if let pod {
                "; \(pod.title)" + (reason.map { ": \($0)" } ?? " isn't ready")
            } else {
                reason.map { ": \($0)" } ?? ""
            }
        var error = await SlipwayError(.refused, doing: doing, cause: problem + detail)
            .explainingCrash(among: pods?.filter { !$0.isReady && !$0.isEnding } ?? [], state: state, cluster: cluster)
        let remedy: String = stuckPod?.node.map { Self.remedy(forDownNode: $0, in: state) + ";" } ?? "fix that,"
        error.hint =
            "\(remedy) then run the same command again; --skip-pod-wait continues without protecting applications; "
            + "to exempt only this one: \(application.exemption(using: state.kubectl))" + (error.hint.map { "; see \($0)" } ?? "")
        return error
    }

    private static func remedy(forDownNode node: String, in state: ClusterState) -> String {
        guard let machine = state.machines[node] else { return "repair \(node), which Slipway doesn't manage" }
        let repair = "bring \(node) back: slipway update cluster \(state.name) --yes"
        guard machine.host == nil, machine.role == .worker else {
            return "\(repair); if it stays down, see: slipway validate cluster \(state.name)"
        }
        return "\(repair); if it stays down, replace it: slipway rolling-update cluster \(state.name) --machine \(node) --yes"
    }
}

extension Application {
    /// Returns the instruction that exempts the application from the guard.
    package func exemption(using kubectl: ShellCommand) -> String {
        guard path != nil else { return "annotate its pods with \(Self.exemptionAnnotation)=true" }
        return "\(command: "\(kubectl) annotate --namespace \(namespace) \(kind.lowercased()) \(name) \(Self.exemptionAnnotation)=true")"
    }
}

extension PodObservation {
    var created: Int { traits?.created ?? 0 }
}

extension Sequence<PodObservation> {
    /// The ready pods that the guard protects, by application.
    package var guarded: [Application: [PodObservation]] { filter { $0.isServing && $0.traits?.allowsDowntime != true }.byApplication }
}
