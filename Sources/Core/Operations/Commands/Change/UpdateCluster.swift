public import ClusterModel
import Drivers
import PKI
public import Planning

/// Makes the cluster match its spec, except that it never replaces running machines. Starts stopped machines.
public struct UpdateCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// Plans towards the stored spec, or towards `spec` when one is given, and with `yes` stores it and applies the plan.
    /// - Parameter opensToWorld: whether `spec` may open the cluster to the whole internet.
    /// - Throws: `.notFound`; any error from planning or the run.
    public func callAsFunction(
        _ name: String, spec: Cluster? = nil, opensToWorld: Bool = false, yes: Bool, consents: Consents = Consents(),
        preview: @Sendable (Plan) -> Void
    ) async throws -> OperationResult {
        let planner: PlanRun.PlanMaker = { stage in
            var planned = try await stage.plan(intent: .update)
            // An update can't fix CAs that are expired or not yet valid, so warn about them.
            let secrets = try await stage.open.secretsCache.existing()
            let now = context.run.now()
            let end =
                CertificateRenewal.start(ofCAs: secrets?.latestCAStart, of: planned.state, now: now)
                ?? CertificateRenewal.end(ofCAs: secrets?.caExpiry, of: name, now: now)
            if let end { planned.plan.warnings.append("\(end.cause): \(end.command)") }
            return planned
        }
        let run = PlanRun(
            command: .update, planner: planner, desired: { try (spec ?? $0.desired).merged(with: $0.desired) }, consents: consents,
            acceptedRisks: opensToWorld ? [.openToWorld] : [])
        return try await context.execute(run, on: name, spec: spec, yes: yes, preview: preview).finalResult
    }
}
