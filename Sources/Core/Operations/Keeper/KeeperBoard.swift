import Foundation
import Planning
import Synchronization

/// The status of this process's clusters, for monitoring. Served from memory, never from a cloud.
public final class KeeperBoard: Sendable {
    enum Outcome: String, CaseIterable, Sendable {
        case done, failed, interrupted
    }

    private struct Entry: Sendable {
        var status: KeeperStatus
        var passes: [KeeperRepair.Kind: [Outcome: Int]] = [:]
    }

    private let entries = Mutex<[String: Entry]>([:])
    private let now: @Sendable () -> Date

    init(now: @escaping @Sendable () -> Date) { self.now = now }

    func track(_ status: KeeperStatus, of cluster: String) {
        entries.withLock { $0[cluster, default: Entry(status: status)].status = status }
    }

    func count(_ kind: KeeperRepair.Kind, _ outcome: Outcome, of cluster: String) {
        entries.withLock { entries in
            guard var entry = entries[cluster] else { return }
            entry.passes[kind, default: [:]][outcome, default: 0] += 1
            entries[cluster] = entry
        }
    }

    func forget(_ cluster: String) { entries.withLock { $0[cluster] = nil } }

    /// The clusters whose loop has stalled. This reflects the keeper's health, not theirs, because a restart only fixes the keeper.
    public var stuck: [String] {
        let time = now()
        return entries.withLock { $0 }.filter { $0.value.status.isSilent(at: time) }.keys.sorted()
    }

    /// The metrics in Prometheus text format. Cluster names never contain a character that a label must escape.
    public var metrics: String {
        let all = entries.withLock { $0 }.sorted { $0.key < $1.key }
        var phases = ["# HELP slipway_keeper_phase 1 for what the keeper is doing.", "# TYPE slipway_keeper_phase gauge"]
        var times = [
            "# HELP slipway_keeper_alive_timestamp_seconds When the keeper last attended to the cluster.",
            "# TYPE slipway_keeper_alive_timestamp_seconds gauge",
        ]
        var passes = ["# HELP slipway_keeper_repairs_total Passes by fault and result.", "# TYPE slipway_keeper_repairs_total counter"]
        for (name, entry) in all {
            let cluster = "cluster=\"\(name)\""
            for phase in KeeperStatus.Phase.allCases {
                phases.append("slipway_keeper_phase{\(cluster),phase=\"\(phase.rawValue)\"} \(phase == entry.status.phase ? 1 : 0)")
            }
            times.append("slipway_keeper_alive_timestamp_seconds{\(cluster)} \(Int(entry.status.time.timeIntervalSince1970))")
            for kind in KeeperRepair.Kind.allCases {
                for outcome in Outcome.allCases {
                    let labels = "\(cluster),fault=\"\(kind.rawValue)\",result=\"\(outcome.rawValue)\""
                    passes.append("slipway_keeper_repairs_total{\(labels)} \(entry.passes[kind]?[outcome] ?? 0)")
                }
            }
        }
        let lines: [String] = phases + times + passes
        return lines.joined(separator: "\n") + "\n"
    }
}
