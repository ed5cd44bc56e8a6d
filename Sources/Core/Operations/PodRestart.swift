import ClusterModel
import Planning

/// Starts the pods of a machine again, one after the other, where the machine itself stays.
struct PodRestart {
    let api: any ClusterAccess
    let run: RunContext
    let drain: DrainOverrides

    /// How long a budget may keep a pod, and how long the one that takes its place may take to serve.
    private static let patience: Duration = .seconds(120)

    /// - Returns: the pods that were left, as they, or what they hold, would be lost. Nobody has to give up a pod for a machine that stays.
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
        let isGoing = try await run.poll(every: .seconds(1), for: Self.patience, acts: true, ridingOut: { _ in }) { () -> Bool? in
            switch try await api.evict(pod) {
            case .accepted, .gone: true
            case .impossible: false
            default: nil
            }
        }
        // Of a single pod a budget may allow none to go. It is treated as by `kubectl rollout restart`, which asks no budget: left alone it
        // could soon no longer reach the API.
        if isGoing != true { try await api.delete(pod.reference) }
        // One that does not come back is no reason to leave the others as they are.
        _ = try await run.poll(every: .milliseconds(500), for: Self.patience, ridingOut: { _ in }) { () -> Bool? in
            try await serving(beside: pod).count { $0.uid != pod.uid } >= before ? true : nil
        }
    }

    /// The pods of its controller that are ready, itself included.
    private func serving(beside pod: PodObservation) async throws -> [PodObservation] {
        try await api.pods(namespace: pod.namespace).filter { $0.controller == pod.controller && $0.isReady && !$0.isEnding }
    }
}
