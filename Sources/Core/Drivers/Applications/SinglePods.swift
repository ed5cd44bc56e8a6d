import ClusterModel
import Planning

/// Keeps the only pod of each application on a drained node until it is known to work elsewhere.
struct SinglePods {
    private let applications: ApplicationGuard
    private let wait: ApplicationWait
    private var rollouts: StartFirst
    private var pulls: PullFirst
    /// The reason for keeping each pod, by UID.
    private(set) var kept: [String: String] = [:]

    init(_ applications: ApplicationGuard, _ wait: ApplicationWait, pulls: PullFirst) {
        (self.applications, self.wait, self.pulls) = (applications, wait, pulls)
        rollouts = StartFirst(applications, wait)
    }

    /// Returns whether `prepare` may keep the pod.
    func mayKeep(_ pod: PodObservation, statuses: [ApplicationStatus]) -> Bool {
        rollouts.isNewPod(pod) || statuses.contains { $0.wanted == 1 && $0.application == pod.application }
    }

    /// Takes the next step for pods that are due for eviction, and updates `kept`.
    /// - Throws: `.refused` if a pod turns out not to work elsewhere, unless the drain is forced.
    mutating func prepare(_ pods: [PodObservation], statuses: [ApplicationStatus]) async throws {
        let statuses = statuses.keyed(by: \.application)
        for pod in pods {
            do {
                kept[pod.uid] = try await reasonToKeep(pod, pod.application.flatMap { statuses[$0] })
            } catch var error as SlipwayError where error.code == .refused {
                guard !applications.isForced else {
                    kept[pod.uid] = error.cause
                    continue
                }
                let exemption = pod.application?.exemption(using: wait.state.kubectl) ?? ""
                error.hint = "the old pod is still running; fix that, then run the same command again; to evict it anyway: \(exemption)"
                throw error.addingWayBack(to: applications.harmed.baseline, from: wait.state)
            }
        }
    }

    /// Takes back whatever is unfinished. Call this when the drain ends, unless it is retried.
    mutating func cleanUp() async {
        await rollouts.takeBack()
        await pulls.cleanUp()
    }

    private mutating func reasonToKeep(_ pod: PodObservation, _ status: ApplicationStatus?) async throws -> String? {
        guard pod.isServing else { return rollouts.reasonToKeep(starting: pod) }
        guard let status, pod.traits?.allowsDowntime != true, applications.protectsSinglePod(of: status, on: wait.node) else { return nil }
        if applications.startsFirst(pod, status, wait), let reason = try await rollouts.replace(pod, status) { return reason }
        return wait.uses(\.pullFirst) ? try await pulls.pull(for: pod) : nil
    }
}
