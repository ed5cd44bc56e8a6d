import ClusterModel
import Engine
import Planning
import StateStore

extension ClusterSession {
    /// Puts a lasting loss of quorum first among a run's errors, because the steps that it fails can only report a timeout.
    /// - Parameter seen: the observation that the run was planned with.
    func addingLostQuorum(to failure: RunFailure, plannedWith seen: Observation) async -> RunFailure {
        guard let state = await session.state, LeaderlessEtcd.error(in: seen, state: state) != nil,
            (try? await context.run.pause(LeaderlessEtcd.electionTimeout)) != nil, let now = try? await clients.observe(state),
            let error = LeaderlessEtcd.error(in: now, state: state)
        else { return failure }
        var failure = failure
        failure.report.errors.insert(error, at: 0)
        return failure
    }
}
