import ClusterModel
import Planning

/// Restarts the pods of a machine one at a time, without replacing the machine.
struct PodRestart {
    let api: any ClusterAccess
    let run: RunContext
    let consents: Consents
    let say: @Sendable (Advice) -> Void

    /// How long a budget may block an eviction.
    private static let evictionTimeout: Duration = .seconds(120)
    /// How long the replacement pod may take to become ready.
    private static let startTimeout: Duration = .seconds(300)

    /// - Returns: the pods that were skipped because they or their data would be lost. A machine that stays never costs the user a pod.
    func callAsFunction(on machine: String) async throws -> [PodObservation] {
        let options = DrainOptions(deletesEmptyDirData: consents.deletesEmptyDirData)
        var left: [PodObservation] = []
        for pod in try await api.pods(onNode: machine).sorted(by: { $0.title < $1.title }) where !pod.isFinished && !pod.isEnding {
            switch DrainVerdict(pod, options: options) {
            case .refuse: left.append(pod)
            case .leave where pod.isMirror: break
            case .evict, .leave: try await restart(pod)
            }
        }
        return left
    }

    private func restart(_ pod: PodObservation) async throws {
        let siblings = try await siblings(of: pod)
        let before = siblings.count(where: \.isServing)
        // An earlier run's replacement may not have become ready.
        if pod.isServing, before == 1, siblings.contains(where: { !$0.isReady }), pod.controller?.kind != "DaemonSet" {
            try report("\(pod.title) is its controller's last ready pod", about: pod)
        }
        let timeout = Self.evictionTimeout
        let isGoing = try await run.poll(every: .seconds(1), for: timeout, acts: true, onTransientError: { _ in }) { () -> Bool? in
            switch try await api.evict(pod) {
            case .accepted, .gone: true
            case .impossible: false
            default: nil
            }
        }
        // A budget may never allow the eviction of a single replica. Delete the pod anyway, as `kubectl rollout restart` would: otherwise
        // it would soon lose access to the API.
        if isGoing != true { try await api.delete(pod.reference) }
        let isReplaced = try await run.poll(every: .milliseconds(500), for: Self.startTimeout, onTransientError: { _ in }) { () -> Bool? in
            try await self.siblings(of: pod).count { $0.isServing && $0.uid != pod.uid } >= before ? true : nil
        }
        // A task isn't started again.
        if isReplaced == nil, pod.application != nil { try report("the replacement of the pod \(pod.title) isn't ready", about: pod) }
    }

    /// - Throws: `.refused`, unless the user accepts downtime.
    private func report(_ problem: String, about pod: PodObservation) throws {
        guard consents.skipsPodWait != true, pod.traits?.allowsDowntime != true else { return say("warning: \(problem); continuing") }
        throw SlipwayError(
            .refused, doing: "restarting the pods of \(pod.node ?? "the machine")", cause: problem,
            hint: "fix its pods, then run the same command again; \(consent: .skipPodWait) continues without protecting applications")
    }

    /// Returns the pods that have the same controller as `pod`, including itself.
    private func siblings(of pod: PodObservation) async throws -> [PodObservation] {
        try await api.pods(namespace: pod.namespace).filter { $0.controller == pod.controller && !$0.isEnding && !$0.isFinished }
    }
}
