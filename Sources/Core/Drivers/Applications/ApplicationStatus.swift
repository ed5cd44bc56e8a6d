package import ClusterModel
package import Planning

/// An application's pods at one moment, and how many it wants.
package struct ApplicationStatus: Sendable {
    /// The number of ready pods above which the controller's count is trusted. Listing a DaemonSet for each of its nodes would be quadratic.
    private static let listedPods = 32

    package var needs: Availability
    package let policy: RolloutPolicy
    /// True for a custom resource that doesn't say how many pods it wants. Then it seems to want those that it has.
    var isCountGuessed = false
    /// The `spec` of the controller's pod template.
    var templateSpec: JSONValue?
    /// The reasons why pods that Kubernetes calls ready are listed here as unready, by UID.
    var doubts: [String: String] = [:]
    /// The pods that haven't finished, or nil if so many are ready that they weren't listed.
    package var pods: [PodObservation]?
    /// The controller's count of ready pods, which lags behind the pods.
    var reportedReady = 0
    /// A pod that can't become ready because its node is down. The guard sets it when it has to wait for the application.
    var stuckPod: PodObservation?

    package var application: Application { needs.application }
    package var wanted: Int { needs.wanted }
    package var ready: Int { pods?.count(where: \.isServing) ?? reportedReady }
    package var isRunning: Bool { pods?.contains(where: \.isServing) ?? true }

    /// The `nodeName` in the controller's pod template. A pod doesn't show whether that or the scheduler chose its node.
    package var templateNode: String? { templateSpec?["nodeName"]?.text }
    /// The pods that aren't terminating.
    var activePods: [PodObservation] { (pods ?? []).filter { !$0.isEnding } }
    var progress: RolloutPolicy.Progress { policy.progress(among: pods ?? []) }

    /// Whether a StatefulSet's healthy rollout has members left to replace.
    var isReplacingMembers: Bool {
        guard let revision = policy.statefulSetRevision, wanted > 1, progress == .progressing else { return false }
        return activePods.contains(where: revision.changes)
    }

    /// A pod that should be ready and isn't.
    var unreadyPod: PodObservation? { pods?.newestUnready }

    /// Returns nil if the application no longer exists, or if the user has exempted it.
    /// - Parameter discounting: the number of ready pods that the caller is about to end, or has just ended.
    package static func read(_ application: Application, discounting: Int = 0, from cluster: any ClusterAccess) async throws -> Self? {
        let owner = try await cluster.owner(of: application)
        var status = Self(needs: Availability(of: application, wanted: 0), policy: RolloutPolicy(of: application, controller: owner))
        guard owner?["metadata"]?["annotations"]?[Application.exemptionAnnotation]?.text != "true" else { return nil }
        var labels: [String: String] = [:]
        if application.path != nil {
            guard let owner else { return nil }
            let spec = owner["spec"]
            let counts = owner["status"]
            status.needs.wanted = application.isDaemonSet ? counts?["desiredNumberScheduled"]?.number ?? 0 : Rollout(owner).wanted
            status.needs.minReadySeconds = spec?["minReadySeconds"]?.number ?? 0
            status.needs.isOrdered = spec?["podManagementPolicy"] == "OrderedReady"
            status.templateSpec = spec?["template"]?["spec"]
            status.reportedReady = counts?[application.isDaemonSet ? "numberAvailable" : "availableReplicas"]?.number ?? 0
            // The count lags, which won't do where a single member matters.
            guard status.reportedReady <= listedPods + discounting || application.kind == "StatefulSet" else { return status }
            labels = spec?["selector"]?["matchLabels"]?.members.compactMapValues(\.text) ?? [:]
        }
        let pods = try await cluster.pods(namespace: application.namespace, labels: labels)
            .filter { $0.application == application && !$0.isFinished }
        status.pods = pods
        if application.path == nil {
            guard owner != nil || !pods.isEmpty else { return nil }
            let replicas: Int? = if let owner { try await cluster.replicas(of: application, owner: owner) } else { nil }
            // An operator may run helpers besides its replicas.
            status.needs.wanted = replicas.map { max($0, pods.count { !$0.isEnding }) } ?? pods.count
            status.isCountGuessed = replicas == nil
        }
        // Placeholders are meant to be left without room.
        if pods.contains(where: { $0.isPlaceholder && $0.isUnschedulable }) { status.needs = Availability(of: application, wanted: 0) }
        return status
    }

    /// Returns the status with only those pods as ready that have proven it for long enough.
    func proven(since baseline: Baseline.Entry?, now: Int) -> Self {
        var status = self
        for (index, pod) in (pods ?? []).enumerated() where pod.isServing {
            guard let doubt = needs.doubt(about: pod, isReplacement: baseline?.isReplacement(pod) == true, now: now) else { continue }
            status.pods?[index].isReady = false
            status.doubts[pod.uid] = doubt
        }
        return status
    }

    /// Adds to `problem` why the application's missing pods aren't ready, in Kubernetes' words.
    /// - Parameter controller: the controller of the pods, whose events explain why it can't create one.
    package func explaining(_ problem: String, controller: PodObservation.Controller? = nil, cluster: any ClusterAccess) async -> String {
        let pod = unreadyPod
        if let stuckPod, pod == nil || pod?.uid == stuckPod.uid { return problem }
        let (kind, name) = pod.map { ("Pod", $0.name) } ?? (controller?.kind ?? application.kind, controller?.name ?? application.name)
        // A pod keeps its events about scheduling after it has found a node. Kubelet follows a pull's cause with a bare error code.
        let event = (try? await cluster.events(kind: kind, name: name))?.last {
            $0.hasPrefix("Warning ") && (pod?.node == nil || !$0.hasPrefix("Warning FailedScheduling"))
                && !["Error: ErrImagePull", "Error: ImagePullBackOff"].contains(where: $0.hasSuffix)
        }
        let reported: String? = event.map { String($0.dropFirst("Warning ".count)) } ?? pod?.waiting ?? pod?.details?.unschedulable
        let reason = (doubts[pod?.uid ?? ""] ?? reported).map { ": \(TerminalText.clean($0))" }
        guard let pod else { return problem + (reason ?? "") }
        return "\(problem); \(pod.title)\(reason ?? " isn't ready")"
    }

    /// Returns an error that explains `problem`, and how to get past it.
    package func refusal(
        doing: String, problem: String, controller: PodObservation.Controller?, state: ClusterState, cluster: any ClusterAccess
    ) async -> SlipwayError {
        var error = await SlipwayError(.refused, doing: doing, cause: explaining(problem, controller: controller, cluster: cluster))
            .explainingCrash(among: pods?.filter { !$0.isReady && !$0.isEnding } ?? [], state: state)
        let remedy: Advice = stuckPod?.node.map { Self.remedy(forDownNode: $0, in: state) + ";" } ?? "fix that,"
        error.hint =
            "\(remedy) then run the same command again; \(consent: .skipPodWait) continues without protecting applications; "
            + "to exempt only this one: \(application.exemption(using: state.kubectl))" + (error.hint.map { "; see \($0)" } ?? "")
        return error
    }

    private static func remedy(forDownNode node: String, in state: ClusterState) -> Advice {
        guard let machine = state.machines[node] else { return "repair \(node), which Slipway doesn't manage" }
        let repair: Advice = "bring \(node) back: \(slipway: "update cluster \(state.name) --yes")"
        guard machine.host == nil, machine.role == .worker else {
            return "\(repair); if it stays down, see: \(slipway: "validate cluster \(state.name)")"
        }
        return "\(repair); if it stays down, replace it: \(slipway: "rolling-update cluster \(state.name) --machine \(node) --yes")"
    }
}

extension Application {
    /// Returns the instruction that exempts the application from the guard.
    package func exemption(using kubectl: ShellCommand) -> String {
        guard path != nil else { return "annotate it or its pods with \(Self.exemptionAnnotation)=true" }
        return "\(command: "\(kubectl) annotate --namespace \(namespace) \(kind.lowercased()) \(name) \(Self.exemptionAnnotation)=true")"
    }
}

extension ClusterAccess {
    fileprivate func owner(of application: Application) async throws -> JSONValue? {
        if let path = application.path { return try await get(path: path) }
        let metadata: JSONValue = ["name": .string(application.name), "namespace": .string(application.namespace)]
        return try await get(["apiVersion": .string(application.apiVersion), "kind": .string(application.kind), "metadata": metadata])
    }

    /// Returns a custom resource's `spec.replicas`, or else that of its scale subresource.
    fileprivate func replicas(of application: Application, owner: JSONValue) async throws -> Int? {
        if let replicas = owner["spec"]?["replicas"]?.number { return replicas }
        let group = "/apis/\(application.apiVersion)"
        let resources = try await get(path: group)?["resources"]?.elements ?? []
        let names = resources.filter { $0["kind"]?.text == application.kind }.compactMap { $0["name"]?.text }
        guard let plural = names.first(where: { name in resources.contains { $0["name"]?.text == "\(name)/scale" } }) else { return nil }
        // A scale omits a count of zero.
        return try await get(path: "\(group)/namespaces/\(application.namespace)/\(plural)/\(application.name)/scale")
            .map { $0["spec"]?["replicas"]?.number ?? 0 }
    }
}
