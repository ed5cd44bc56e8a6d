import ClusterModel
import Planning

/// The rollout with which Slipway moves a Deployment's only pod. All that it needs to know is on the user's objects, so any run can
/// finish or undo one that another has begun.
struct MoveRollout: Sendable {
    private static let changeCause = "kubernetes.io/change-cause"

    /// The old pod.
    let pod: PodObservation
    let application: Application
    let wait: ApplicationWait

    /// Undoes the unfinished moves of a node's pods. A failure is only reported.
    /// - Parameter pods: the pods to consider, or nil for all on the node.
    static func takeBackUnfinished(of pods: [PodObservation]? = nil, _ wait: ApplicationWait) async {
        do {
            let all =
                if let pods {
                    pods
                } else {
                    try await wait.cluster.pods(onNode: wait.node)
                }
            let deployments = all.filter { !$0.isEnding }.byApplication.filter { $0.key.kind == "Deployment" }
            _ = try await Array(deployments).concurrentMap(atOnce: 8) { application, pods in
                guard let path = application.path else { return }
                let deployment = try await wait.cluster.get(path: path)
                let policy = RolloutPolicy(of: application, controller: deployment)
                guard let old = pods.first(where: { $0.uid == policy.replacedPod }) else { return }
                wait.context.progress("taking back the unfinished rollout of \(application)")
                await MoveRollout(pod: old, application: application, wait: wait).takeBack()
            }
        } catch {
            let cause = SlipwayError(wrapping: error, doing: "reading the pods").cause
            wait.context.warn("couldn't look for unfinished rollouts on \(wait.node): \(cause)")
        }
    }

    /// - Throws: `.refused` if the API rejects the change.
    func begin(_ status: ApplicationStatus) async throws { try await annotate(status.policy, with: pod.uid) }

    /// Says in the rollout history what the new revision is. The Deployment itself isn't annotated, because its owner's later revisions
    /// would inherit the text.
    /// - Returns: false if the controller has yet to create the revision, or the API failed.
    func describe() async -> Bool {
        do {
            guard let deployment = try await readDeployment() else { return true }
            let all = try await revisions(of: deployment)
            guard let index = all.firstIndex(where: isMarked) else { return false }
            let annotations = all[index]["metadata"]?["annotations"]
            // The controller keeps a cause that the owner has put on the Deployment.
            guard annotations?[Self.changeCause] == nil, let name = all[index]["metadata"]?["name"]?.text else { return true }

            let former = index == 0 ? "" : "; otherwise the same as revision \(Self.number(of: all[index - 1]))"
            let cause: JSONValue = .object([Self.changeCause: .string("Slipway moved the pod off \(wait.node)\(former)")])
            try await wait.cluster.patch(path: "\(replicaSetsPath)/\(name)", ["metadata": ["annotations": cause]])
            return true
        } catch {
            return false
        }
    }

    /// Restores the pod template and the history if the old pod still runs, which removes the new pod. A failure is only reported.
    func takeBack() async {
        do {
            // This is the cleanup after an interrupt too, so an interrupt mustn't end it.
            let isDone = try await Interrupt.$current.withValue(nil) {
                try await wait.context.poll(every: .milliseconds(500), for: .seconds(20)) { _ -> Bool? in
                    try await advanceTakeBack() ? true : nil
                }
            }
            guard isDone == nil else { return }
            throw SlipwayError(.failed, doing: "taking the rollout back", cause: "its rollout hasn't ended within 20 seconds")
        } catch {
            let cause = SlipwayError(wrapping: error, doing: "taking the rollout back").cause
            wait.context.warn("\(application) may keep trying to start a second pod: \(cause)")
        }
    }

    /// Returns whether nothing is left to do.
    private func advanceTakeBack() async throws -> Bool {
        let oldPod = try await wait.cluster.get(pod.reference)
        guard let old = oldPod?["metadata"], old["deletionTimestamp"] == nil else { return true }
        guard let deployment = try await readDeployment() else { return true }
        let policy = RolloutPolicy(of: application, controller: deployment)
        guard policy.isObserved else { return false }

        let marked = try await revisions(of: deployment).filter(isMarked)
        // A version that the owner has deployed since inherits the mark. Removing it would add a copy of that version to the history.
        guard marked.count < 2 else { return true }
        if policy.replacedPod == pod.uid {
            // The old pod has the annotation's former value.
            try await annotate(policy, with: old["annotations"]?[RolloutPolicy.annotation]?.text)
            return false
        }

        guard !marked.isEmpty else { return true }
        guard policy.isSettled else { return false }
        // Otherwise `kubectl rollout undo` would go to this revision, and not to the owner's previous one.
        for revision in marked {
            try await wait.cluster.delete(["apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": revision["metadata"] ?? [:]])
        }
        return true
    }

    private var replicaSetsPath: String { "/apis/apps/v1/namespaces/\(application.namespace)/replicasets" }

    /// Unlike `ApplicationStatus`, this also reads a Deployment that the user has exempted since the rollout began.
    private func readDeployment() async throws -> JSONValue? { try await wait.cluster.get(path: application.path ?? "") }

    /// Returns the Deployment's ReplicaSets, oldest first.
    private func revisions(of deployment: JSONValue) async throws -> [JSONValue] {
        let labels = deployment["spec"]?["selector"]?["matchLabels"]?.members.compactMapValues(\.text) ?? [:]
        let selector = labels.map { "\($0.key)=\($0.value)" }.sorted().joined(separator: ",")
        let list = try await wait.cluster.get(path: "\(replicaSetsPath)?labelSelector=\(selector)")
        let all = list?["items"]?.elements ?? []

        let own = all.filter { revision in
            let owners = revision["metadata"]?["ownerReferences"]?.elements ?? []
            return owners.contains { $0["kind"] == "Deployment" && $0["name"]?.text == application.name }
        }
        return own.sorted { Self.number(of: $0) < Self.number(of: $1) }
    }

    private static func number(of revision: JSONValue) -> Int {
        revision["metadata"]?["annotations"]?[RolloutPolicy.revisionAnnotation]?.text.flatMap { Int($0) } ?? 0
    }

    private func isMarked(_ revision: JSONValue) -> Bool {
        revision["spec"]?["template"]?["metadata"]?["annotations"]?[RolloutPolicy.annotation]?.text == pod.uid
    }

    private func annotate(_ policy: RolloutPolicy, with uid: String?) async throws {
        do {
            try await wait.cluster.patch(path: application.path ?? "", policy.patch(replacing: uid))
        } catch let error as SlipwayError where error.code == .failed && error.retry != .transient {
            throw SlipwayError(.refused, doing: "beginning a rollout of \(application)", cause: error.cause)
        }
    }
}
