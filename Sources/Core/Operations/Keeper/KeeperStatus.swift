public import ClusterModel
public import Foundation
import Planning
public import StateStore

/// A keeper's latest report on a cluster.
public struct KeeperStatus: Codable, Sendable, Equatable {
    public enum Phase: String, Codable, Sendable, CaseIterable {
        case watching, waiting, repairing, held, paused, stopped, ended
        case needsPerson = "needs-person"
        /// These two phases are never stored, because the store holds only the active keeper's status.
        case wouldRepair = "would-repair"
        case standingBy = "standing-by"
    }

    /// The cluster's uid.
    public var uid: String
    public var keeper: LockInfo
    public var time: Date
    public var phase: Phase
    public var detail: String
    /// The commands that `detail` suggests. Older keepers don't report them.
    var commands: [Advice.Command]?
    /// Whether the last observation failed or had no data on nodes.
    var isBlind: Bool?
    /// Whether the keeper was started by `spec.keeper`.
    var isOfSpec: Bool?
    /// The reason that cluster-autoscaler can't reach the keeper.
    var listenerProblem: String?
    /// True if cluster-autoscaler hasn't called within `autoscalerTimeout`. Older keepers don't report it.
    var isAutoscalerSilent: Bool?

    /// The seconds without a call after which the autoscaler counts as silent. After an outage, it may wait two minutes before it redials.
    static let autoscalerTimeout: TimeInterval = 300

    /// The number of seconds after which a keeper writes an unchanged status again.
    static let heartbeat: TimeInterval = 60

    /// Returns whether the keeper has missed three heartbeats.
    public func isSilent(at now: Date) -> Bool { now.timeIntervalSince(time) > 3 * Self.heartbeat }

    /// Returns the status if it applies to this cluster. A keeper removed from `spec.keeper` loses access to the store before it can sign
    /// off, so its stale status is ignored.
    func ifApplicable(_ state: ClusterState, at now: Date) -> KeeperStatus? {
        let wasRemoved: Bool = isOfSpec == true && state.desired.spec.keeper == nil && isSilent(at: now)
        return uid == state.uid && !wasRemoved ? self : nil
    }

    public var advice: Advice { Advice(text: detail, commands: commands ?? []) }
    var text: Advice { detail.isEmpty ? "\(phase.rawValue)" : "\(phase.rawValue): \(advice)" }
    var who: String { "\(keeper.who) (process \(keeper.pid))" }
}

extension ValidationReport {
    /// Adds the keeper's status to the report, if there is a keeper. One that gave up counts as a problem only if the cluster is unhealthy
    /// anyway, because its status may predate a command that has just fixed everything.
    /// - Parameter isExpected: whether the spec has keepers on the control plane.
    func with(_ status: KeeperStatus?, isExpected: Bool = false, now: Date) -> ValidationReport {
        let remedy: Advice = "read its log on a control plane machine: \(slipway: "ssh \(cluster) MACHINE -- journalctl -u slipway-keeper")"
        guard let status else {
            guard isExpected else { return self }
            return with(condition: .keeper, summary: "none", problem: (cause: "the spec has a keeper, but none is running", remedy: remedy))
        }
        var problem: (cause: Advice, remedy: Advice)?
        var kind: Problem.Kind?
        if status.isSilent(at: now) {
            problem = (
                "its keeper \(status.who) has been silent since \(status.time.formatted(.iso8601))",
                isExpected
                    ? remedy : "start it again: \(slipway: "serve \(cluster) --yes"); a keeper that ends by Ctrl-C or SIGTERM signs off"
            )
        } else if status.keeper.isHolderDead {
            problem = ("its keeper \(status.who) has exited", isExpected ? remedy : "start it again: \(slipway: "serve \(cluster) --yes")")
        } else if isExpected, status.phase == .held, status.isBlind == true {
            problem = ("its keeper cannot see the cluster: \(status.advice)", remedy)
        } else if let cause = status.listenerProblem {
            problem = ("its keeper cannot scale pools: \(cause)", "fix that, and the keeper continues by itself")
        } else if !isHealthy, status.phase == .held || status.phase == .needsPerson {
            kind = .heldKeeper
            // The reader is already looking at what the keeper refers to.
            let cause = status.advice.omitting("validate cluster \(cluster)")
            problem = (
                "its keeper is not making repairs: \(cause)",
                "fix the other problems in this report yourself; the keeper resumes afterwards"
            )
        }
        return with(condition: .keeper, summary: "\(status.keeper.who): \(status.phase.rawValue)", problem: problem, kind: kind)
    }

    /// Adds the `autoscaler` condition if a pool can scale. It fails unless an autoscaler is calling a keeper.
    func withAutoscaler(of state: ClusterState, keeper status: KeeperStatus?) -> ValidationReport {
        let pools = state.desired.spec.pools.filter { $0.largestSize > $0.count }.map(\.name)
        guard !pools.isEmpty else { return self }
        let subject = "\(pools.count == 1 ? "pool" : "pools") \(pools.joined(separator: ", ")) cannot scale"
        var problem: (cause: Advice, remedy: Advice)?
        if status == nil {
            problem = ("\(subject), because no keeper is running", "start one: \(slipway: "serve \(cluster) --yes")")
        } else if status?.isAutoscalerSilent == true {
            problem = (
                "\(subject), because no autoscaler has called the keeper",
                state.desired.spec.autoscaler == nil
                    ? "install it, then update: \(slipway: "set cluster \(cluster) \("addons=[{name: autoscaler}]")")"
                    : "it connects within two minutes of the keeper's start; if it doesn't, read the keeper's log and: "
                        + "\(state.kubectl) logs --namespace kube-system --selector app=slipway-autoscaler"
            )
        }
        return with(condition: .autoscaler, summary: problem == nil ? "connected" : "not connected", problem: problem)
    }
}
