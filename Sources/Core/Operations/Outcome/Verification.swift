import ClusterModel
import PlanAudit
import Planning
import StateStore

/// Checks what a command has achieved, and records that it is finished.
struct Verification {
    let open: OpenCluster
    let command: CommandKind
    let desired: Cluster
    let consents: Consents

    /// Marks the work as finished between the checks, so that a rerun repeats a check that failed, and no step that is done.
    /// - Parameters:
    ///   - seen: the observation of the last stage.
    ///   - isResumed: whether an earlier run had left steps unfinished.
    ///   - formerURL: the API's URL in the kubeconfigs that were exported before the command.
    func verify(
        _ results: [OperationResult], seen: Observation, applications: inout ApplicationWatch, isResumed: Bool, formerURL: String?
    ) async throws {
        let plans = results.map(\.plan)
        try await recordHosts(seen: seen)
        try await deleteStaleNodes(baseline: applications.baseline)
        try await putWebhooksBack(after: plans, seen: seen)
        try await verifyMachines(after: results)
        try await markMachinesFinished()
        try await applications.verify(after: plans, isResumed: isResumed)
        try await reportNewAPIURL(replacing: formerURL)
        try await markSavedPlanFinished()
        try await verifyDNSReset()
        try await warnOfAddressConflict(after: plans)
    }

    private func putWebhooksBack(after plans: [Plan], seen: Observation) async throws {
        let state = try await open.session.known()
        guard ![.stop, .delete].contains(command), state.etcd.isInitialised else { return }
        guard seen.cluster.api.status == .ready || plans.contains(where: \.startsNodes) else { return }
        // Only a run records the machines' current addresses.
        try await WebhookReturn(open: open).putBack(in: plans.allSatisfy(\.isEmpty) ? state.refreshed(by: seen.cloud) : state, waits: true)
    }

    private func markMachinesFinished() async throws {
        if command.rollsAll, try await open.session.known().rolling != nil { try await open.session.record(.rolling(nil)) }
        if command.appliesSpec { try await open.note(.specFinished) }
        if command.finishesRestore { try await open.finishRestore() }
        if command.permissions.contains(.introduceRelease) { try await ReleaseChecks(open: open, desired: desired).finishUpgrade() }
    }

    private func markSavedPlanFinished() async throws {
        guard let digest = command.planDigest, try await open.session.known().begunPlan == digest else { return }
        try await open.note(.planFinished(digest: digest))
    }
}
