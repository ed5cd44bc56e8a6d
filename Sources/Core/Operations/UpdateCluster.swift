public import ClusterModel
import Drivers
import PKI
public import Planning
import StateStore

/// Makes the cluster match its spec, except that it never replaces running machines. Starts stopped machines.
public struct UpdateCluster: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// Plans towards the stored spec, or towards `spec` when one is given, and with `yes` stores it and applies the plan.
    /// - Parameter opensToWorld: whether `spec` may open the cluster to the whole internet.
    /// - Parameter basis: the stored spec that `spec` was derived from.
    /// - Throws: `.notFound`; `.tryAgain` if the stored spec is no longer `basis`; any error from planning or the run.
    public func callAsFunction(
        _ name: String, spec: Cluster? = nil, basis: Cluster? = nil, opensToWorld: Bool = false, yes: Bool,
        drain: DrainOverrides = DrainOverrides(),
        preview: @Sendable (Plan) -> Void
    ) async throws -> OperationResult {
        var run = PlanRun.update(drain: drain) { state in
            guard basis == nil || basis == state.desired else {
                throw SlipwayError(
                    .tryAgain, at: Address(.cluster, name), doing: "changing the spec", cause: "another command has just changed it",
                    hint: "run the same command again")
            }
            return (spec ?? state.desired).resolved(as: state.desired)
        }
        if opensToWorld { run.consents.insert(.openToWorld) }
        return try await context.execute(run, on: name, spec: spec, yes: yes, preview: preview).finalResult
    }
}

extension PlanRun {
    /// Returns the run for an update.
    /// - Parameter desired: derives the spec from the stored state once the lock is held. A spec derived from an earlier read would undo
    ///   concurrent changes.
    static func update(drain: DrainOverrides = DrainOverrides(), towards desired: @escaping (ClusterState) throws -> Cluster) -> PlanRun {
        PlanRun(
            command: .update,
            planners: [
                { open, desired, _ in
                    var plan = try await open.plan(desired, intent: .update, drain: drain)
                    // An update can't fix CAs that are expired or not yet valid, so warn about them.
                    let (secrets, now) = (try await open.secretsCache.existing(), open.context.run.now())
                    let end =
                        CertificateRenewal.start(ofCAs: secrets?.latestCAStart, of: try await open.session.known(), now: now)
                        ?? CertificateRenewal.end(ofCAs: secrets?.caExpiry, of: desired.name, now: now)
                    if let end { plan.warnings.append("\(end.cause): \(end.command)") }
                    return plan
                }
            ],
            desired: desired, drain: drain)
    }
}
