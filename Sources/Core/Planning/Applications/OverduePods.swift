public import ClusterModel

public import struct Foundation.Date

extension PodObservation {
    /// The seconds past its deletion time after which an object is stuck. Kubelet 1.20 can take a minute to confirm that a pod has ended.
    static let overdueAfter = 120

    func isOverdue(at now: Int) -> Bool {
        guard let deletionTime = traits?.deletionTime else { return false }
        return now - deletionTime >= Self.overdueAfter
    }

    /// Whether its node has done its part of the deletion.
    var waitsOnlyForFinalizers: Bool { isStopped == true && finalizers?.isEmpty == false }
}

extension Plan {
    /// Returns a warning for each pod that a drain would wait for, and that should have ended long ago.
    public func warnings(onOverduePodsIn seen: Observation, now: Date) -> [Advice] {
        let drains = drainsOfReadyNodes(in: seen)
        let pods = seen.cluster.workload?.pods ?? []
        let overdue = pods.filter { $0.isOverdue(at: Int(now.timeIntervalSince1970)) }
        return overdue.sorted { $0.title < $1.title }.compactMap { pod in
            guard let node = pod.node, let options = drains[node] else { return nil }
            guard DrainVerdict(pod, options: options) == .evict else { return nil }

            let cause = pod.waitsOnlyForFinalizers ? "the finalizer \(pod.finalizers?.first ?? "") holds it" : "its node can't stop it"
            let effect = pod.isStuck(terminatingFor: .infinity) ? "and then force its deletion" : "and fail after \(options.timeout)"
            return "pod \(pod.title) is long past its deletion time, because \(cause): the drain of \(node) would wait for it, \(effect); "
                + "for a remedy: \(slipway: "validate cluster \(cluster.name)")"
        }
    }
}
