public import ClusterModel
public import Foundation
public import Planning

/// Everything that `slipway status` shows about a cluster.
public struct ClusterStatus: Encodable, Sendable {
    public enum Health: String, Codable, Sendable {
        case healthy, unhealthy, stopped
        /// The spec is stored, but the cluster has no network and no machines.
        case notBuilt = "not-built"
        /// The check itself failed, for example because the cloud didn't answer.
        case unknown
    }

    public var time: Date
    public var cluster: Inspect.ClusterSummary
    public var health: Health
    /// Each problem once, even if several conditions fail because of it.
    public var problems: [ValidationReport.Problem] = []
    public var rootProblems: [ValidationReport.RootProblem] = []
    public var warnings: [ValidationReport.Warning] = []
    public var pools: [Inspect.PoolSummary]
    public var machines: [Inspect.MachineSummary]
    public var pending: [PendingChange] = []
    /// The reason no update can be planned. If set, `pending` has only the changes that need a roll.
    public var planningError: String?
    /// The recent runs, oldest first.
    public var runs: [RunSummary] = []
    /// The reason the health is unknown. Commands report it like any other error.
    @Transient public var failure: SlipwayError?
}
