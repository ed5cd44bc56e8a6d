import Addons
package import ClusterModel
import Synchronization

extension AddonDriver {
    /// The timeout for failing pods that make no progress, and the interval at which all pods are inspected.
    private static let podTimeout: Duration = .seconds(180)
    /// The Kubernetes default for a Deployment's `progressDeadlineSeconds`.
    private static let progressDeadline = 600
    /// The number of DaemonSet polls for each listing of nodes and pods, which is expensive.
    private static let pollsPerListing = 10

    /// Waits for a workload's rollout to finish, as long as it keeps making progress.
    func waitUntilServing(_ object: JSONValue, state: ClusterState, cluster: any ClusterAccess, context: StepContext) async throws {
        let reference = AddonRecord.Reference(object)
        guard Rollout.exists(for: reference.kind, isCustom: reference.isCustom) else { return }
        try await waitForPodNetwork(before: object, state: state, cluster: cluster, context: context)
        let lines = ProgressOnChange(context.progress)
        let name = object["metadata"]?["name"]?.text ?? ""
        let namespace = object["metadata"]?["namespace"]?.text ?? "default"
        let isUnready: @Sendable (PodObservation) -> Bool = { $0.name.hasPrefix("\(name)-") && !$0.isReady }
        // Int32.max means no deadline, and a short deadline doesn't make pods start faster.
        let given = object["spec"]?["progressDeadlineSeconds"]?.number ?? Self.progressDeadline
        let deadline = max(Self.podTimeout, .seconds(given < Int32.max ? given : Self.progressDeadline))
        let record = Mutex(RolloutRecord())
        let isSet = reference.kind == "DaemonSet"
        let polls = Mutex(0)
        let trouble = Mutex<String?>(nil)
        var standstill: Duration = .zero
        var pods: [PodObservation] = []
        var mayStand = deadline
        var fewestPulling = Int.max
        repeat {
            let round = min(Self.podTimeout, mayStand - standstill)
            let isDone = try await context.poll(every: .milliseconds(500), for: round, lines: lines) { _ -> Bool? in
                guard let there = try await cluster.get(object) else { return nil }
                let rollout = Rollout(there)
                if rollout.isDone { return true }
                let pollCount: Int = polls.withLock { polls in
                    polls += 1
                    return polls
                }
                if pollCount % Self.pollsPerListing == 0 {
                    let listed = try await cluster.pods(namespace: namespace)
                    if isSet, try await passSilentNodes(there, pods: listed, cluster, lines) { return true }
                    trouble.withLock { $0 = listed.filter(isUnready).compactMap(\.waiting).first }
                }
                lines.report(rollout.progress + (trouble.withLock { $0 }.map { ": \($0)" } ?? ""))
                return record.withLock { $0.track(rollout) } ? false : nil
            }
            if isDone == true { return try await waitForPodNetwork(after: object, state: state, cluster: cluster, context: context) }
            standstill = isDone == nil ? standstill + round : .zero
            guard isDone == nil else { continue }
            pods = try await cluster.explainedPods(namespace: namespace).filter(isUnready)
            if isSet {
                let silent = try await cluster.silentNodes()
                pods.removeAll { silent.contains($0.node ?? "") }
            }
            guard pods.contains(where: \.isStarting) else { break }
            let pulling = pods.count { $0.isStarting && $0.phase == "Pending" }
            if pulling > 0 { lines.report("its images are still being pulled") }
            // Recreated pods pull again, so only a new minimum counts as progress.
            if pulling < fewestPulling, fewestPulling < Int.max { standstill = .zero }
            fewestPulling = min(fewestPulling, pulling)
            mayStand = pulling > 0 ? max(deadline, ClusterDriver.pullTimeout) : deadline
        } while standstill < mayStand
        var eventLines: [String] = []
        for pod in pods.prefix(3) { eventLines += try await cluster.events(kind: "Pod", name: pod.name).suffix(5) }
        var error = SlipwayError(
            .failed, doing: "waiting for its pods to be ready",
            cause: pods.compactMap(\.waiting).first ?? eventLines.last { $0.hasPrefix("Warning ") }
                ?? "no progress for \(standstill): \(lines.last ?? "it does not exist")",
            hint: "\(state.kubectl) describe pods --namespace \(namespace)")
        error.events = eventLines
        throw await error.quotingCrash(among: pods, state: state, cluster: cluster)
    }

    /// Advances a DaemonSet rollout by one pod when unresponsive nodes block it.
    /// - Returns: Whether only the unresponsive nodes remain.
    private func passSilentNodes(
        _ set: JSONValue, pods: [PodObservation], _ cluster: any ClusterAccess, _ lines: ProgressOnChange
    ) async throws -> Bool {
        let silent = try await cluster.silentNodes()
        guard !silent.isEmpty else { return false }
        switch DaemonSetRemainder(set, pods: pods, silent: silent) {
        case .waiting: return false
        case .replace(let pod):
            // An eviction that a disruption budget blocks is retried until the rollout times out.
            _ = try await cluster.evict(pod)
            return false
        case .nothing:
            lines.report("not waiting for unresponsive nodes: \(silent.sorted().joined(separator: ", "))")
            return true
        }
    }
}

extension PodObservation {
    /// Whether the pod is scheduled and reports no error.
    package var isStarting: Bool { node != nil && waiting == nil && crash == nil && !isEnding && !isFinished }
}
