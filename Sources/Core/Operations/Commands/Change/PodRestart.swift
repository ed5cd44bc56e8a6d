import ClusterModel
import Planning

/// Restarts the pods of a machine one at a time, without replacing the machine.
struct PodRestart {
    let api: any ClusterAccess
    let run: RunContext
    let drain: DrainOverrides
    let say: @Sendable (Advice) -> Void

    /// How long a budget may block an eviction, and how long the replacement pod may take to become ready.
    private static let podTimeout: Duration = .seconds(120)

    /// - Returns: the pods that were skipped because they or their data would be lost. A machine that stays never costs the user a pod.
    func callAsFunction(on machine: String) async throws -> [PodObservation] {
        let options = DrainOptions(deletesEmptyDirData: drain.deletesEmptyDirData)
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
        let before = try await serving(beside: pod).count
        let isGoing = try await run.poll(every: .seconds(1), for: Self.podTimeout, acts: true, onTransientError: { _ in }) { () -> Bool? in
            switch try await api.evict(pod) {
            case .accepted, .gone: true
            case .impossible: false
            default: nil
            }
        }
        // A budget may never allow the eviction of a single replica. Delete the pod anyway, as `kubectl rollout restart` would: otherwise
        // it would soon lose access to the API.
        if isGoing != true { try await api.delete(pod.reference) }
        let warning: Advice = "warning: the replacement of the pod \(pod.title) isn't ready; continuing with the others"
        try await run.pollThenContinue(every: .milliseconds(500), for: Self.podTimeout, onTimeout: { say(warning) }) { () -> Bool? in
            try await serving(beside: pod).count { $0.uid != pod.uid } >= before ? true : nil
        }
    }

    /// Returns the ready pods that have the same controller as `pod`, including itself.
    private func serving(beside pod: PodObservation) async throws -> [PodObservation] {
        try await api.pods(namespace: pod.namespace).filter { $0.controller == pod.controller && $0.isReady && !$0.isEnding }
    }
}
