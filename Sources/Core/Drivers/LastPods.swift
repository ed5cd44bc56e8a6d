import ClusterModel
import Foundation

/// Delays the eviction of an application's last pod. If all replicas are on one node and there is no disruption budget, a drain would
/// terminate them all at once.
struct LastPods {
    /// One pod of each ReplicaSet whose ready pods are all on the node, by UID.
    private var held: [String: PodObservation] = [:]
    private let start: Date
    private let timeout: TimeInterval

    /// The timeout for a replacement to be scheduled.
    private static let schedulingTimeout: TimeInterval = 5

    /// - Parameters:
    ///   - moved: The controllers of the node's pods, with their ready pods in the whole cluster.
    ///   - pods: The pods on the node.
    init(moved: [MovedPods], pods: [PodObservation], drainTimeout: Seconds, start: Date) {
        self.start = start
        timeout = min(120, Double(drainTimeout.value) / 2)
        for set in moved where set.controller.kind == "ReplicaSet" {
            let own = pods.filter { $0.namespace == set.namespace && $0.controller == set.controller && $0.isReady && !$0.isEnding }
            if own.count > 1, own.count >= set.ready, let last = own.max(by: { $0.name < $1.name }) { held[last.uid] = last }
        }
    }

    /// Releases each pod once a replacement is ready, if none can be scheduled, or after the timeout.
    /// - Returns: the pods of `due` that may be evicted now.
    mutating func evictable(among due: [PodObservation], cluster: any ClusterAccess, now: Date) async throws -> [PodObservation] {
        let elapsed = now.timeIntervalSince(start)
        if elapsed >= timeout { held = [:] }
        for (namespace, pods) in Dictionary(grouping: held.values, by: \.namespace) {
            let all = try await cluster.pods(namespace: namespace)
            for pod in pods {
                let others = all.filter { $0.controller == pod.controller && $0.node != nil && $0.node != pod.node && !$0.isEnding }
                if others.contains(where: \.isReady) || others.isEmpty && elapsed >= Self.schedulingTimeout { held[pod.uid] = nil }
            }
        }
        return due.filter { held[$0.uid] == nil }
    }
}
