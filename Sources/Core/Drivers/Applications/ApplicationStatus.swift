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
            status.readFields(of: owner)
            let hasFewPods = status.reportedReady <= listedPods + discounting
            // The count lags, which won't do where a single member matters.
            guard hasFewPods || application.kind == "StatefulSet" else { return status }
            labels = owner["spec"]?["selector"]?["matchLabels"]?.members.compactMapValues(\.text) ?? [:]
        }

        let listed = try await cluster.pods(namespace: application.namespace, labels: labels)
        let pods = listed.filter { $0.application == application && !$0.isFinished }
        status.pods = pods

        if application.path == nil {
            guard owner != nil || !pods.isEmpty else { return nil }
            if let owner, let replicas = try await cluster.replicas(of: application, owner: owner) {
                // An operator may run helpers besides its replicas.
                status.needs.wanted = max(replicas, pods.count { !$0.isEnding })
            } else {
                status.needs.wanted = pods.count
                status.isCountGuessed = true
            }
        }

        // Placeholders are meant to be left without room.
        if pods.contains(where: { $0.isPlaceholder && $0.isUnschedulable }) {
            status.needs = Availability(of: application, wanted: 0)
        }
        return status
    }

    /// Copies what a built-in controller says about its pods.
    private mutating func readFields(of controller: JSONValue) {
        let spec = controller["spec"]
        let counts = controller["status"]
        if application.isDaemonSet {
            needs.wanted = counts?["desiredNumberScheduled"]?.number ?? 0
            reportedReady = counts?["numberAvailable"]?.number ?? 0
        } else {
            needs.wanted = Rollout(controller).wanted
            reportedReady = counts?["availableReplicas"]?.number ?? 0
        }
        needs.minReadySeconds = spec?["minReadySeconds"]?.number ?? 0
        needs.isOrdered = spec?["podManagementPolicy"] == "OrderedReady"
        templateSpec = spec?["template"]?["spec"]
    }

    /// Returns the status with only those pods as ready that have proven it for long enough.
    func proven(since baseline: Baseline.Entry?, now: Int) -> Self {
        var status = self
        for (index, pod) in (pods ?? []).enumerated() where pod.isServing {
            let isReplacement = baseline?.isReplacement(pod) == true
            guard let doubt = needs.doubt(about: pod, isReplacement: isReplacement, now: now) else { continue }
            status.pods?[index].isReady = false
            status.doubts[pod.uid] = doubt
        }
        return status
    }

    /// Adds to `problem` why the application's missing pods aren't ready, in Kubernetes' words.
    /// - Parameter controller: the controller of the pods, whose events explain why it can't create one.
    package func explaining(_ problem: String, controller: PodObservation.Controller? = nil, cluster: any ClusterAccess) async -> String {
        let pod = unreadyPod
        if let stuckPod, pod == nil || pod?.uid == stuckPod.uid {
            return problem
        }

        let (kind, name) =
            if let pod {
                ("Pod", pod.name)
            } else if let controller {
                (controller.kind, controller.name)
            } else {
                (application.kind, application.name)
            }
        let events = try? await cluster.events(kind: kind, name: name)
        let warning = Self.lastWarning(among: events ?? [], isScheduled: pod?.node != nil)
        let reported = warning ?? pod?.waiting ?? pod?.details?.unschedulable
        let cause = doubts[pod?.uid ?? ""] ?? reported

        let reason = cause.map { ": \(TerminalText.clean($0))" }
        guard let pod else { return problem + (reason ?? "") }
        return "\(problem); \(pod.title)\(reason ?? " isn't ready")"
    }

    /// Returns the text of the last warning that still explains something.
    private static func lastWarning(among events: [String], isScheduled: Bool) -> String? {
        let event = events.last { event in
            // A pod keeps its events about scheduling after it has found a node.
            let isOutdated = isScheduled && event.hasPrefix("Warning FailedScheduling")
            // Kubelet follows a pull's cause with a bare error code.
            let isBareCode = event.hasSuffix("Error: ErrImagePull") || event.hasSuffix("Error: ImagePullBackOff")
            return event.hasPrefix("Warning ") && !isOutdated && !isBareCode
        }
        return event.map { String($0.dropFirst("Warning ".count)) }
    }

    /// Returns an error that explains `problem`, and how to get past it.
    package func refusal(
        doing: String, problem: String, controller: PodObservation.Controller?, state: ClusterState, cluster: any ClusterAccess
    ) async -> SlipwayError {
        let cause = await explaining(problem, controller: controller, cluster: cluster)
        let unready = pods?.filter { !$0.isReady && !$0.isEnding } ?? []
        var error = SlipwayError(.refused, doing: doing, cause: cause).explainingCrash(among: unready, state: state)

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
        if let path = application.path {
            return try await get(path: path)
        }
        let metadata: JSONValue = ["name": .string(application.name), "namespace": .string(application.namespace)]
        return try await get(["apiVersion": .string(application.apiVersion), "kind": .string(application.kind), "metadata": metadata])
    }

    /// Returns a custom resource's `spec.replicas`, or else that of its scale subresource.
    fileprivate func replicas(of application: Application, owner: JSONValue) async throws -> Int? {
        if let replicas = owner["spec"]?["replicas"]?.number {
            return replicas
        }

        let group = "/apis/\(application.apiVersion)"
        let resources = try await get(path: group)?["resources"]?.elements ?? []
        func hasScale(_ name: String) -> Bool { resources.contains { $0["name"]?.text == "\(name)/scale" } }
        let names = resources.filter { $0["kind"]?.text == application.kind }.compactMap { $0["name"]?.text }
        guard let plural = names.first(where: hasScale) else { return nil }

        let path = "\(group)/namespaces/\(application.namespace)/\(plural)/\(application.name)/scale"
        guard let scale = try await get(path: path) else { return nil }
        // A scale omits a count of zero.
        return scale["spec"]?["replicas"]?.number ?? 0
    }
}
