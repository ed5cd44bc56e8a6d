import Foundation
import Planning
import Synchronization

/// The status of this process's clusters, for monitoring. Served from memory, never from a cloud.
public final class KeeperBoard: Sendable {
    enum Outcome: String, CaseIterable, Sendable {
        case done, failed, interrupted
    }

    /// The values that a cluster's loop publishes besides its status.
    struct Gauges: Sendable {
        /// Unlike the phase, this stays set while the keeper retries or works on something else.
        var needsAttention = false
        var pools: [KeeperObservation.PoolSize] = []
        var lastAutoscalerCall: Date?
    }

    /// One metric with its samples.
    private struct Family {
        private let name: String
        private(set) var lines: [String]

        init(_ suffix: String, _ help: String, type: String = "gauge") {
            let name = "slipway_keeper_\(suffix)"
            self.name = name
            lines = ["# HELP \(name) \(help)", "# TYPE \(name) \(type)"]
        }

        mutating func add(_ value: Int, _ labels: String) { lines.append("\(name){\(labels)} \(value)") }
    }

    private struct Entry: Sendable {
        var status: KeeperStatus
        var gauges = Gauges()
        var passes: [KeeperRepair.Kind: [Outcome: Int]] = [:]
    }

    private let entries = Mutex<[String: Entry]>([:])
    private let now: @Sendable () -> Date

    init(now: @escaping @Sendable () -> Date) { self.now = now }

    func track(_ status: KeeperStatus, gauges: Gauges = Gauges(), of cluster: String) {
        entries.withLock { $0[cluster] = Entry(status: status, gauges: gauges, passes: $0[cluster]?.passes ?? [:]) }
    }

    func count(_ kind: KeeperRepair.Kind, _ outcome: Outcome, of cluster: String) {
        entries.withLock { $0[cluster]?.passes[kind, default: [:]][outcome, default: 0] += 1 }
    }

    func forget(_ cluster: String) { entries.withLock { $0[cluster] = nil } }

    /// The clusters whose loop has stalled. This reflects the keeper's health, not theirs, because a restart only fixes the keeper.
    public var stuck: [String] {
        let time = now()
        return entries.withLock { $0 }.filter { $0.value.status.isSilent(at: time) }.keys.sorted()
    }

    /// The metrics in Prometheus text format. Cluster and pool names never contain a character that a label must escape.
    public var metrics: String {
        let all = entries.withLock { $0 }.sorted { $0.key < $1.key }
        var phases = Family("phase", "1 for what the keeper is doing.")
        var times = Family("alive_timestamp_seconds", "When the keeper last attended to the cluster.")
        var attention = Family("needs_attention", "1 while anything is held or needs an operator.")
        var passes = Family("repairs_total", "Passes by fault and result.", type: "counter")
        var desired = Family("pool_desired_machines", "The number of machines that the pool should have.")
        var ready = Family("pool_ready_machines", "The number of machines whose nodes are ready.")
        var maxima = Family("pool_max_machines", "The max of an autoscaled pool.")
        var calls = Family("autoscaler_timestamp_seconds", "When cluster-autoscaler last called, or 0 if it never has.")
        for (name, entry) in all {
            let cluster = "cluster=\"\(name)\""
            for phase in KeeperStatus.Phase.allCases {
                phases.add(phase == entry.status.phase ? 1 : 0, "\(cluster),phase=\"\(phase.rawValue)\"")
            }
            times.add(Int(entry.status.time.timeIntervalSince1970), cluster)
            attention.add(entry.gauges.needsAttention ? 1 : 0, cluster)
            for kind in KeeperRepair.Kind.allCases {
                for outcome in Outcome.allCases {
                    passes.add(entry.passes[kind]?[outcome] ?? 0, "\(cluster),fault=\"\(kind.rawValue)\",result=\"\(outcome.rawValue)\"")
                }
            }
            for pool in entry.gauges.pools {
                let labels = "\(cluster),pool=\"\(pool.name)\""
                desired.add(pool.desired, labels)
                ready.add(pool.ready, labels)
                if let maximum = pool.maximum { maxima.add(maximum, labels) }
            }
            if entry.gauges.pools.contains(where: { $0.maximum != nil }) {
                calls.add(Int(entry.gauges.lastAutoscalerCall?.timeIntervalSince1970 ?? 0), cluster)
            }
        }
        let families: [Family] = [phases, times, attention, passes, desired, ready, maxima, calls]
        return families.flatMap(\.lines).joined(separator: "\n") + "\n"
    }
}
