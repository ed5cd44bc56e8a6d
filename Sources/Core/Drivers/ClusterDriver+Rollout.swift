import Addons
import ClusterModel
import Synchronization

extension ClusterDriver {
    /// How long pods that complain may stand still, and how often all are looked at.
    private static let podPatience: Duration = .seconds(180)
    /// How long the pods of a Deployment may, as Kubernetes has it where the Deployment does not say.
    private static let progressDeadline = 600
    /// How long they may while images come over a slow line.
    static let pullPatience: Duration = .seconds(900)
    /// Lists of nodes and pods are long, so only one in so many looks at a DaemonSet reads them.
    private static let looksForEachList = 10

    /// Waits as long as the pods of a Deployment or the like get on.
    func waitUntilServing(_ object: JSONValue, state: ClusterState, cluster: any ClusterAccess, context: StepContext) async throws {
        let reference = AddonNote.Reference(object)
        guard Rollout.exists(for: reference.kind, isCustom: reference.isCustom) else { return }
        let lines = ProgressOnChange(context.progress)
        let name = object["metadata"]?["name"]?.text ?? ""
        let namespace = object["metadata"]?["namespace"]?.text ?? "default"
        // The highest number stands for no deadline, and a short one makes no pods start faster.
        let given = object["spec"]?["progressDeadlineSeconds"]?.number ?? Self.progressDeadline
        let deadline = max(Self.podPatience, .seconds(given < Int32.max ? given : Self.progressDeadline))
        let record = Mutex(RolloutRecord())
        let isSet = reference.kind == "DaemonSet"
        let looks = Mutex(0)
        var standstill: Duration = .zero
        var pods: [PodObservation] = []
        var mayStand = deadline
        var fewestPulling = Int.max
        repeat {
            let round = min(Self.podPatience, mayStand - standstill)
            let isDone = try await context.run.poll(every: .milliseconds(500), for: round, ridingOut: { lines.say($0.cause) }) {
                () async throws -> Bool? in
                guard let there = try await cluster.get(object) else { return nil }
                let rollout = Rollout(there)
                if rollout.isDone { return true }
                let look: Int = looks.withLock { looks in
                    looks += 1
                    return looks
                }
                if isSet, look % Self.looksForEachList == 0, try await passSilentNodes(there, in: namespace, cluster, lines) { return true }
                lines.say(rollout.progress)
                return record.withLock { $0.note(rollout) } ? false : nil
            }
            if isDone == true { return }
            standstill = isDone == nil ? standstill + round : .zero
            guard isDone == nil else { continue }
            pods = try await cluster.explainedPods(namespace: namespace).filter { $0.name.hasPrefix("\(name)-") && !$0.isReady }
            if isSet {
                let silent = try await cluster.silentNodes()
                pods.removeAll { silent.contains($0.node ?? "") }
            }
            guard pods.contains(where: \.isStarting) else { break }
            let pulling = pods.count { $0.isStarting && $0.phase == "Pending" }
            if pulling > 0 { lines.say("its images are still being pulled") }
            // Pods that fail and are re-created pull again: an image that has come counts once.
            if pulling < fewestPulling, fewestPulling < Int.max { standstill = .zero }
            fewestPulling = min(fewestPulling, pulling)
            mayStand = pulling > 0 ? max(deadline, Self.pullPatience) : deadline
        } while standstill < mayStand
        var said: [String] = []
        for pod in pods.prefix(3) { said += try await cluster.events(kind: "Pod", name: pod.name).suffix(5) }
        var error = SlipwayError(
            .failed, doing: "waiting for its pods to be ready",
            cause: pods.compactMap(\.waiting).first ?? said.last { $0.hasPrefix("Warning ") }
                ?? "nothing has moved for \(standstill): \(lines.last ?? "it is not there")",
            hint: "\(state.kubectl) describe pods --namespace \(namespace)")
        error.events = said
        throw await error.explainingCrash(among: pods, state: state, cluster: cluster)
    }

    /// Takes the rollout of a DaemonSet one pod further, where silent nodes hold it up.
    /// - Returns: whether only they are left.
    private func passSilentNodes(
        _ set: JSONValue, in namespace: String, _ cluster: any ClusterAccess, _ lines: ProgressOnChange
    ) async throws -> Bool {
        let silent = try await cluster.silentNodes()
        guard !silent.isEmpty else { return false }
        let pods = try await cluster.pods(namespace: namespace)
        switch DaemonSetRemainder(set, pods: pods, silent: silent) {
        case .waiting: return false
        case .replace(let pod):
            // One that a budget keeps is asked for again, until the rollout has stood still for too long.
            _ = try await cluster.evict(pod)
            return false
        case .nothing:
            lines.say("not waiting for silent nodes: \(silent.sorted().joined(separator: ", "))")
            return true
        }
    }
}

extension PodObservation {
    /// It has a node, and nobody complains.
    var isStarting: Bool { node != nil && waiting == nil && crash == nil && !isEnding && !isFinished }
}
