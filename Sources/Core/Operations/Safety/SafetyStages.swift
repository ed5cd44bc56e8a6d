import ClusterModel
import Drivers
import PKI
import Planning

// Every command that changes a cluster passes through four stages in order, and so do the keeper's repairs: it is admitted, reviewed
// (`CommandReview`), guarded and verified (`Verification`). A preview ends after the review. docs/dev/safety.md explains each check.

extension OpenCluster {
    /// No observation reaches a planner without this. Observing has already refused another account (see `AccountCheck`).
    func admit(_ state: ClusterState, seen: Observation) async throws {
        let secrets = try await secretsCache.existing()?.mark
        try await Admission(context).check(state, secrets: secrets, seen: seen, in: cloud)
    }

    func guards(for reviewed: ReviewedPlan, state: ClusterState) -> RunGuards {
        let plan = reviewed.plan
        let seen = reviewed.seen
        let broken = seen?.machines(of: state, where: \.isBroken) ?? []
        let leaving = plan.targets(of: .deleteMachine)
        let validated = plan.targets(of: .validateNode)
        let degraded = broken.union(seen?.machines(of: state, where: \.awaitsRepair) ?? [])
        let checks = RollChecks(Prober(clients: clients, run: context.run), plan: plan, state: state, broken: broken)

        let gate = DisruptionGate(for: plan, api: clients.api, cloud: cloud)
        let applications = ApplicationGuard(
            for: plan, seen: seen, baseline: reviewed.baseline, consents: reviewed.consents, failedStarts: reviewed.failedStarts)
        let soaks = SoakTimes(of: plan, state: state, spec: state.desired.spec, seen: seen, consents: reviewed.consents)
        return RunGuards(
            seen: seen, consents: reviewed.consents, gate: gate, applications: applications, soaks: soaks, check: context.check,
            leaving: LeavingWorkers(reviewed.leaving, in: plan),
            problems: { try await problems($0, leaving: leaving, validated: validated, broken: degraded, checks: checks) },
            blockers: { try await checks.blockers(toDraining: $0, state: $1) })
    }
}
