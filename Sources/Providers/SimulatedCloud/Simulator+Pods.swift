import ClusterModel
import Foundation

/// The state of a machine that decides whether its pods run.
struct PodHost {
    var isUp = true
    var maxPods = Int.max
    var seemsReady = false
}

/// What the kubelets know about pods beyond their status, by UID.
struct PodRuntime: Codable, Sendable, Equatable {
    /// The pods that start again when their machine is back.
    var interrupted: Set<String> = []
    var neverReady: Set<String> = []
}

extension Simulator.Machine {
    func runsPods(_ moment: Moment) -> Bool { record.status == .running && isHealthy(.kubelet, moment) && isHealthy(.containerd, moment) }

    /// Returns whether kubelet has stopped, and Kubernetes has yet to notice.
    func seemsReady(_ moment: Moment) -> Bool {
        !moment.isPast(seemsReadyUntil) && record.status == .running && !isHealthy(.kubelet, moment)
    }
}

extension Simulator.Contents {
    /// Returns a function that looks up a node's machine.
    func podHosts(_ moment: Moment) -> (String) -> PodHost {
        { [machines] name in
            guard let machine = machines[name] else { return PodHost(isUp: false) }
            return PodHost(isUp: machine.runsPods(moment), maxPods: machine.maxPods ?? .max, seemsReady: machine.seemsReady(moment))
        }
    }

    /// Brings the pods up to date with their machines and nodes.
    /// - Parameter boots: The result of an earlier call. A machine may have rebooted since, even if no time has passed.
    /// - Returns: The boot count of each machine that has pods.
    @discardableResult
    mutating func runKubelets(_ moment: Moment, since boots: [String: Int] = [:]) -> [String: Int] {
        var current: [String: Int] = [:]
        for uid in Array(networks.keys) where networks[uid]?.pods.isEmpty == false {
            for name in networks[uid]?.pods.compactMap(\.node) ?? [] { current[name] = machines[name]?.boots }
            let rebooted = Set(boots.filter { current[$0.key] != $0.value }.keys)
            let hosts = podHosts(moment)
            networks[uid]?.runKubelets(moment, on: hosts, rebooted: rebooted)
        }
        return current
    }
}

/// The life of a pod, from its start on a node to its deletion.
extension Simulator.Network {
    private static let defaults = Simulator.Workload("")

    /// Lets the kubelets, the DaemonSets and the scheduler catch up.
    mutating func runPods(_ moment: Moment, on host: (String) -> PodHost = { _ in PodHost() }) {
        runKubelets(moment, on: host)
        for workload in workloads.values.filter({ $0.kind == .daemonSet }).sorted(by: { $0.name < $1.name }) {
            let orphans = pods(of: workload.application).filter { node($0.node ?? $0.details?.targetNode ?? "") == nil }
            for pod in orphans { remove(pod, moment) }
            createDaemons(of: workload, at: moment.now)
        }
        for index in bindPods(on: host) { beginStart(index, moment) }
    }

    /// Starts, stops and deletes the pods that are due. Pods on a node with a dead kubelet make no progress.
    mutating func runKubelets(_ moment: Moment, on host: (String) -> PodHost, rebooted: Set<String> = []) {
        var evicted: [PodObservation] = []
        var gone: [PodObservation] = []
        var rejected: [PodObservation] = []
        var counts: [String: Int] = [:]
        writeToVolumes()
        for (index, pod) in pods.enumerated() {
            let node = pod.node.flatMap { self.node($0) }
            if pod.isEnding {
                if pod.node == nil || node?.isReady == true && host(pod.node ?? "").isUp, isDue(pod, moment) { gone.append(pod) }
                continue
            }
            guard let name = pod.node, !pod.isFinished else { continue }
            let machine = host(name)
            // Pods are in the order of their creation, in which kubelet also admits them.
            counts[name, default: 0] += 1
            if node?.taints.contains(where: pod.placement.isEvicted) == true, !pod.isMirror {
                evicted.append(pod)
            } else if machine.isUp, counts[name, default: 0] > machine.maxPods {
                rejected.append(pod)
            } else {
                if !machine.isUp && !machine.seemsReady || rebooted.contains(name) { interrupt(index) }
                if machine.isUp { advance(index, isNodeReady: node?.isReady == true, moment) }
            }
        }
        for pod in evicted { beginTermination(of: pod, moment) }
        for pod in rejected { fail(pod, moment) }
        for pod in gone { remove(pod, moment) }
    }

    private func behavior(of pod: PodObservation) -> Simulator.Workload { workload(of: pod) ?? Self.defaults }

    private func isDue(_ pod: PodObservation, _ moment: Moment) -> Bool {
        guard let date = podTimes?[pod.uid], !moment.isPast(date) else { return true }
        // If the clock was set back, the date is further away than any start or stop takes.
        let workload = behavior(of: pod)
        return date.timeIntervalSince(moment.now) > Double(max(workload.startSeconds, workload.stopSeconds) + 60)
    }

    private mutating func setTime(of pod: PodObservation, in seconds: Int, _ moment: Moment) {
        if podTimes == nil { podTimes = [:] }
        podTimes?[pod.uid] = moment.now.addingTimeInterval(Double(seconds))
    }

    private mutating func beginStart(_ index: Int, _ moment: Moment) {
        setTime(of: pods[index], in: behavior(of: pods[index]).startSeconds, moment)
    }

    private mutating func interrupt(_ index: Int) {
        let uid = pods[index].uid
        guard pods[index].isReady || podTimes?[uid] != nil else { return }
        pods[index].isReady = false
        podTimes?[uid] = nil
        podRuntime.interrupted.insert(uid)
    }

    private mutating func advance(_ index: Int, isNodeReady: Bool, _ moment: Moment) {
        let pod = pods[index]
        if podRuntime.interrupted.contains(pod.uid) {
            podRuntime.interrupted.remove(pod.uid)
            beginStart(index, moment)
        } else if podTimes?[pod.uid] != nil, isNodeReady {
            if pod.phase == "Pending", !behavior(of: pod).canStart {
                pods[index].waiting = "CreateContainerConfigError: configmap \"settings\" not found"
            } else if isDue(pod, moment) {
                setRunning(index)
            }
        }
    }

    mutating func setRunning(_ index: Int) {
        let uid = pods[index].uid
        pods[index].phase = "Running"
        pods[index].waiting = nil
        pods[index].isReady = !podRuntime.neverReady.contains(uid)
        podTimes?[uid] = nil
    }

    /// A ReplicaSet leaves a failed pod for inspection. The other controllers delete it to make room for its replacement.
    private mutating func fail(_ pod: PodObservation, _ moment: Moment) {
        guard let index = pods.firstIndex(where: { $0.uid == pod.uid }) else { return }
        pods[index].phase = "Failed"
        pods[index].isReady = false
        podTimes?[pod.uid] = nil
        if pod.controller?.kind == "ReplicaSet" { create(like: pod, at: moment.now) }
        if ["StatefulSet", "DaemonSet"].contains(pod.controller?.kind) { remove(pod, moment) }
    }

    /// Deletes a pod's object. Only then can a StatefulSet use the name again.
    private mutating func remove(_ pod: PodObservation, _ moment: Moment) {
        guard let index = pods.firstIndex(where: { $0.uid == pod.uid }) else { return }
        let removed = pods.remove(at: index)
        if removed.controller?.kind == "StatefulSet" { create(like: removed, at: moment.now) }
        podTimes?[pod.uid] = nil
        podRuntime.interrupted.remove(pod.uid)
        podRuntime.neverReady.remove(pod.uid)
    }

    /// Starts terminating a pod. A ReplicaSet creates its replacement immediately.
    mutating func beginTermination(of pod: PodObservation, _ moment: Moment) {
        guard let index = pods.firstIndex(where: { $0.uid == pod.uid }), !pods[index].isEnding else { return }
        let pod = pods[index]
        pods[index].isEnding = true
        pods[index].isReady = false
        setTime(of: pod, in: pod.phase == "Running" ? behavior(of: pod).stopSeconds : Self.defaults.stopSeconds, moment)
        if pod.controller?.kind == "ReplicaSet", !pod.isFinished { create(like: pod, at: moment.now) }
    }

    /// Deletes a pod immediately, even if its machine is unreachable.
    mutating func end(_ pod: PodObservation, _ moment: Moment) {
        beginTermination(of: pod, moment)
        remove(pod, moment)
    }

    /// Evicts a pod if its disruption budget allows it.
    mutating func evict(_ pod: PodObservation, _ moment: Moment) -> EvictionResult {
        guard let pod = pods.first(where: { $0.uid == pod.uid }) else { return .gone }
        let covering = pod.phase == "Running" && !pod.isEnding ? budgets.filter { $0.budget.covers(pod) } : []
        guard covering.count < 2 else { return .impossible(reason: "more than one budget") }
        // A pod that isn't ready may go as long as the budget is met.
        if let entry = covering.first, surplus(of: entry) < (pod.isReady ? 1 : 0) {
            return .blocked(reason: "it would violate the budget \(entry.budget.name)")
        }
        beginTermination(of: pod, moment)
        return .accepted
    }
}
