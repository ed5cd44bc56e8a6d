import ClusterModel
import Foundation

extension Simulator.Network {
    /// The seconds that a scheduled pod takes to become ready. This applies even without latencies, to catch code that doesn't wait for
    /// pods.
    private static let podStart = 3.0
    /// The seconds from a pod's eviction to its deletion.
    private static let podEnd = 2.0

    /// Creates a ReplicaSet's pods, and a disruption budget if `minAvailable` is set.
    public mutating func deploy(_ name: String, replicas: Int, minAvailable: Int? = nil, usesEmptyDir: Bool = false) {
        for _ in 0..<replicas { make(name, usesEmptyDir: usesEmptyDir) }
        for index in bindPods() { setReady(index) }
        guard let minAvailable else { return }
        let selector = LabelSelector(matchLabels: ["app": name])
        budgets.append(
            Simulator.Budget(
                budget: DisruptionBudget(namespace: "default", name: name, selector: selector, disruptionsAllowed: 0),
                minAvailable: minAvailable))
    }

    private mutating func make(_ name: String, usesEmptyDir: Bool) {
        podsMade += 1
        pods.append(
            PodObservation(
                namespace: "default", name: "\(name)-\(podsMade)", uid: "uid-\(podsMade)", node: nil, phase: "Pending", isReady: false,
                podIP: nil, labels: ["app": name], controller: .init(kind: "ReplicaSet", name: name), usesEmptyDir: usesEmptyDir))
    }

    /// Schedules each pending pod on the eligible node with the fewest pods, preferring nodes that aren't about to be removed.
    /// - Returns: The indices of the scheduled pods.
    private mutating func bindPods() -> [Int] {
        pods.indices.filter { index in
            guard pods[index].node == nil else { return false }
            let open = nodes.filter { $0.isReady && !$0.unschedulable && !$0.taints.contains { $0.effect == .noSchedule } }
            let counts = Dictionary(grouping: pods.compactMap(\.node), by: { $0 }).mapValues(\.count)
            func rank(_ node: NodeObservation) -> (Int, Int, String) {
                (node.taints.contains { $0.effect == .preferNoSchedule } ? 1 : 0, counts[node.name] ?? 0, node.name)
            }
            pods[index].node = open.min { rank($0) < rank($1) }?.name
            return pods[index].node != nil
        }
    }

    private mutating func setReady(_ index: Int) {
        pods[index].phase = "Running"
        pods[index].isReady = true
        podTimes?[pods[index].uid] = nil
    }

    /// Schedules pods, and makes them ready or deletes them when due. Pods on a node with a dead kubelet make no progress.
    mutating func runPods(_ moment: Moment) {
        guard podTimes?.isEmpty == false || pods.contains(where: { $0.node == nil || $0.isEnding }) else { return }
        for index in bindPods() { setTime(of: pods[index], moment.now.addingTimeInterval(Self.podStart)) }
        func isDue(_ pod: PodObservation) -> Bool {
            pod.node.map { node($0)?.isReady == true } ?? true && moment.isPast(podTimes?[pod.uid])
        }
        for index in pods.indices where !pods[index].isEnding && podTimes?[pods[index].uid] != nil && isDue(pods[index]) { setReady(index) }
        let gone = pods.filter { $0.isEnding && isDue($0) }
        for pod in gone { remove(pod) }
    }

    private mutating func setTime(of pod: PodObservation, _ date: Date) { podTimes = (podTimes ?? [:]).merging([pod.uid: date]) { $1 } }

    private mutating func remove(_ pod: PodObservation) {
        pods.removeAll { $0.uid == pod.uid }
        podTimes?[pod.uid] = nil
    }

    /// Starts terminating a pod. Its ReplicaSet creates a replacement immediately.
    mutating func beginTermination(of pod: PodObservation, _ moment: Moment) {
        guard let index = pods.firstIndex(where: { $0.uid == pod.uid }), !pods[index].isEnding else { return }
        pods[index].isEnding = true
        pods[index].isReady = false
        setTime(of: pod, moment.now.addingTimeInterval(Self.podEnd))
        guard let controller = pods[index].controller, controller.kind == "ReplicaSet" else { return }
        make(controller.name, usesEmptyDir: pods[index].usesEmptyDir)
    }

    /// Deletes a pod immediately, even if its machine is unreachable.
    mutating func end(_ pod: PodObservation, _ moment: Moment) {
        beginTermination(of: pod, moment)
        remove(pod)
    }

    /// Returns the ReplicaSet object, or nil if it has no active pods.
    func replicaSet(_ name: String) -> JSONValue? {
        let own = pods.filter { $0.controller == .init(kind: "ReplicaSet", name: name) && !$0.isEnding }
        guard !own.isEmpty else { return nil }
        return [
            "kind": "ReplicaSet", "spec": ["replicas": .int(own.count)], "status": ["availableReplicas": .int(own.count(where: \.isReady))],
        ]
    }

    /// The budgets with their currently allowed disruptions.
    var currentBudgets: [DisruptionBudget] {
        budgets.map { entry in
            var budget = entry.budget
            let ready = pods.count { budget.covers($0) && $0.isReady }
            budget.disruptionsAllowed = max(0, ready - entry.minAvailable)
            return budget
        }
    }
}
