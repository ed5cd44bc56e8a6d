public import ClusterModel
import Foundation

/// The controllers that create pods. They replace the pods that end, so pods that a test adds or removes by hand stay as they are.
extension Simulator.Network {
    /// Creates a ReplicaSet's pods, and a disruption budget if `minAvailable` is set. The ReplicaSet wants as many pods as it has.
    public mutating func deploy(_ name: String, replicas: Int, minAvailable: Int? = nil, usesEmptyDir: Bool = false) {
        var template = Simulator.Workload(name, kind: .replicaSet).template
        template.usesEmptyDir = usesEmptyDir
        for _ in 0..<replicas { create(like: template, at: nil) }
        for index in bindPods(on: { _ in PodHost() }) { setRunning(index) }
        addBudget(name, minAvailable: minAvailable)
    }

    /// Stores a workload and runs its pods.
    /// - Parameter nodes: The nodes that take the pods in turn, whatever their taints. By default, the scheduler decides.
    public mutating func deploy(_ workload: Simulator.Workload, on nodes: [String] = [], minAvailable: Int? = nil) {
        workloads[workload.name] = workload
        let first = pods.count
        if workload.kind == .daemonSet { createDaemons(of: workload, at: nil) }
        for ordinal in 0..<(workload.kind == .daemonSet ? 0 : workload.replicas) {
            var pod = workload.template
            pod.name = "\(workload.name)-\(ordinal)"
            create(like: pod, at: nil)
            if !nodes.isEmpty { pods[pods.count - 1].node = nodes[ordinal % nodes.count] }
        }
        for pod in pods[first...].suffix(workload.neverReady) { podRuntime.neverReady.insert(pod.uid) }
        let bound = Set(bindPods(on: { _ in PodHost() }))
        for index in pods.indices where bound.contains(index) || index >= first && pods[index].node != nil { setRunning(index) }
        addBudget(workload.name, minAvailable: minAvailable)
    }

    private mutating func addBudget(_ name: String, minAvailable: Int?) {
        guard let minAvailable else { return }
        let selector = LabelSelector(matchLabels: ["app": name])
        budgets.append(
            Simulator.Budget(
                budget: DisruptionBudget(namespace: "default", name: name, selector: selector, disruptionsAllowed: 0),
                minAvailable: minAvailable))
    }

    /// Returns the stored workload that the pod belongs to.
    func workload(of pod: PodObservation) -> Simulator.Workload? {
        guard let name = pod.labels["app"], let workload = workloads[name] else { return nil }
        return pod.application == workload.application ? workload : nil
    }

    func workload(of application: Application) -> Simulator.Workload? {
        workloads[application.name].flatMap { $0.application == application ? $0 : nil }
    }

    /// Creates an unscheduled pod with the spec of another.
    /// - Parameter date: The creation time, or nil for a pod that is older than anything that a command does.
    mutating func create(like old: PodObservation, at date: Date?) {
        guard let controller = old.controller else { return }
        podsMade += 1
        var pod = PodObservation(
            namespace: old.namespace, name: controller.kind == "StatefulSet" ? old.name : "\(controller.name)-\(podsMade)",
            uid: "uid-\(podsMade)", node: nil, phase: "Pending", isReady: false, podIP: nil, labels: old.labels, controller: controller,
            usesEmptyDir: old.usesEmptyDir, claims: old.claims, gracePeriod: old.gracePeriod)
        pod.traits = old.traits ?? .init()
        pod.traits?.created = Int(date?.timeIntervalSince1970 ?? 0)
        if podRuntime.neverReady.contains(old.uid) { podRuntime.neverReady.insert(pod.uid) }
        pods.append(pod)
    }

    /// Creates a DaemonSet's pod for each ready node that should have one and doesn't.
    mutating func createDaemons(of workload: Simulator.Workload, at date: Date?) {
        let taken = Set(pods(of: workload.application).compactMap { $0.node ?? $0.details?.targetNode })
        for node in nodes(allowing: workload.placement) where node.isReady && !taken.contains(node.name) {
            create(like: workload.template, at: date)
            pods[pods.count - 1].details = .init(targetNode: node.name)
        }
    }

    /// Returns the nodes whose labels and taints allow a pod, whether or not they are ready or cordoned.
    func nodes(allowing placement: PodPlacement) -> [NodeObservation] {
        nodes.filter { placement.allows(labels: $0.labels, taints: $0.taints) }
    }

    /// Returns the application's pods, including those that are terminating or have failed.
    public func pods(of application: Application) -> [PodObservation] { pods.filter { $0.application == application } }

    /// Returns the number of pods that the application wants. Without a stored workload, that is the number that it has.
    public func wantedPods(of application: Application) -> Int {
        guard let workload = workload(of: application) else {
            return pods(of: application).count { !$0.isFinished && (!$0.isEnding || application.kind == "StatefulSet") }
        }
        return workload.kind == .daemonSet ? nodes(allowing: workload.placement).count : workload.replicas
    }

    /// Returns the controller object at an `Application.path`, or nil if there is neither a stored workload nor an active pod.
    func controller(at path: String) -> JSONValue? {
        let workload = workloads.values.first { $0.application.path == path }
        let pod = workload?.template ?? pods.first { $0.application?.path == path || $0.replicaSet?.path == path }
        guard let pod, let application = pod.application else { return nil }
        let wanted = wantedPods(of: application)
        let ready = JSONValue.int(pods(of: application).count(where: \.isServing))
        guard workload != nil || wanted > 0 else { return nil }
        var spec: [String: JSONValue] = ["selector": ["matchLabels": .object(pod.selector.mapValues { .string($0) })]]
        var status: JSONValue = ["desiredNumberScheduled": .int(wanted), "numberReady": ready, "numberAvailable": ready]
        if !application.isDaemonSet {
            spec["replicas"] = .int(wanted)
            status = ["readyReplicas": ready, "availableReplicas": ready]
        }
        let annotations = JSONValue.object((workload?.annotations ?? [:]).mapValues { .string($0) })
        return [
            "kind": .string(application.path == path ? application.kind : "ReplicaSet"), "metadata": ["annotations": annotations],
            "spec": .object(spec), "status": status,
        ]
    }

    /// The budgets with their currently allowed disruptions.
    var currentBudgets: [DisruptionBudget] {
        budgets.map { entry in
            var budget = entry.budget
            budget.disruptionsAllowed = max(0, surplus(of: entry))
            return budget
        }
    }

    /// Returns the number of ready pods beyond those that the budget requires. It is negative if some are missing.
    func surplus(of entry: Simulator.Budget) -> Int { pods.count { entry.budget.covers($0) && $0.isReady } - entry.minAvailable }
}

extension PodObservation {
    fileprivate var replicaSet: Application? {
        controller.flatMap { $0.kind == "ReplicaSet" ? Application(namespace: namespace, kind: $0.kind, name: $0.name) : nil }
    }

    fileprivate var selector: [String: String] { labels.filter { $0.key != "pod-template-hash" } }
}
