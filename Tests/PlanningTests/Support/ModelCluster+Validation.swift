import ClusterModel
import Testing

@testable import Planning

extension ModelCluster {
    /// Creates the cluster, changes what its first control plane machine reports, and returns the problems of one condition.
    static func problems(
        _ condition: ValidationReport.Condition.Name, of cluster: Cluster, after change: (inout HostFacts) -> Void
    ) throws -> [ValidationReport.Problem] {
        var model = ModelCluster(cluster)
        try model.converge()
        model.change("demo-control-plane-a-1", change)
        let report = Validation.report(
            desired: model.desired, state: model.state, observation: model.observation, content: ModelCluster.content, now: model.now)
        return try #require(report.conditions.first { $0.name == condition }).problems
    }
}
