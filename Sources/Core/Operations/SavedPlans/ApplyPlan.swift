public import ClusterModel
public import Planning
import StateStore

/// Saves plans, applies them, and resumes those that were partly applied.
///
/// The plan of an update is applied only if planning again gives the same steps. A plan that also rolls has limits instead, and each of
/// its stages is planned when its turn comes.
public struct ApplyPlan: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// The work that a saved plan covers.
    public enum Scope: Sendable, Equatable {
        case update
        /// An update and a rolling update.
        /// - Parameter breaksClients: whether a new release may be installed while clients use APIs that it has removed.
        case reconcile(breaksClients: Bool)
    }

    // MARK: Planning

    /// Creates a plan as `slipway plan` does, and returns it as a plan file.
    public func plan(
        _ name: String, spec: Cluster? = nil, scope: Scope = .update, consents: Consents = Consents()
    ) async throws -> PlanFile {
        _ = try await context.recoveredState(of: name, spec: spec)
        var run = PlanRun(
            command: .apply(planDigest: nil), planner: Self.update(with: nil),
            desired: { try (spec ?? $0.desired).merged(with: $0.desired) }, consents: consents,
            // It is `apply` that needs the flag.
            acceptedRisks: [.openToWorld])
        if case .reconcile(let breaksClients) = scope {
            run.command = .applyWithinLimits(planDigest: nil)
            run.planner = Self.reconcile
            if breaksClients { run.acceptedRisks.insert(.breakClients) }
        }
        return try await context.locked(name, "plan") { session in
            try await context.withPlan(of: run, in: session, yes: false) { try await file(of: $0, run: run) }
        }
    }

    private func file(of prepared: PreparedCommand, run: PlanRun) async throws -> PlanFile {
        if let refusal = prepared.review.findings.refusal { throw refusal }
        let first = prepared.command.first
        let desired = prepared.planner.desired
        var plan = prepared.shown
        if run.command.reconciles {
            guard !prepared.command.whole.plan.needsRollOfAll else {
                throw SlipwayError(
                    .refused, at: Address(.cluster, desired.name), doing: "planning",
                    cause: "a kubelet policy can't change on a node that runs pods, and a saved plan doesn't drain nodes for that",
                    hint: "drain and renew each machine: \(slipway: "rolling-update cluster \(desired.name) --all --yes")")
            }
            plan.limits = prepared.command.limits
        }
        var file = try PlanFile(state: first.state, desired: desired, facts: first.facts, plan: plan, consents: run.consents)
        file.breaksClients = run.acceptedRisks.contains(.breakClients) ? true : nil
        file.missingConsents = prepared.review.findings.missingConsents
        file.store = context.store.location
        file.secretFiles = try await context.sealSecretFiles(of: desired)
        return file
    }

    /// A file has the pods even if its plan is empty, so these planners always read them.
    /// - Parameter workload: the pods and budgets to plan with instead of the observed ones.
    private static func update(with workload: ClusterObservation.Workload??) -> PlanRun.PlanMaker {
        { stage in
            try await stage.plan(seen: stage.observe(), workload: workload) { input in
                try Planner.converge(input, intent: input.state.isOnlyPlanned ? .create : .update)
            }
        }
    }

    private static func reconcile(_ stage: StagePlanner) async throws -> Planned {
        try await stage.plan(seen: stage.observe(), Planner.reconcile)
    }

    // MARK: Applying

    /// - Parameter opensToWorld: whether the plan's spec may open the cluster to the whole internet.
    /// - Returns: the result of the last stage.
    /// - Throws: `.refused` if the plan is out of date, or the cluster needs more than it allows; any error of the run.
    public func callAsFunction(
        _ file: PlanFile, opensToWorld: Bool = false, yes: Bool, preview: @Sendable (Plan) -> Void
    ) async throws -> OperationResult {
        let digest = try file.digest
        let consents = file.consents
        let desired = try await context.openSecretFiles(file.secretFiles, into: file.desired)
        let location = context.store.location
        var run = PlanRun(
            command: .apply(planDigest: digest), planner: Self.update(with: .some(file.facts.cluster.workload)),
            desired: { state in
                guard state.lineage == file.lineage else { throw file.refusal(ofAnotherClusterIn: location) }
                return desired
            }, consents: consents, acceptedRisks: opensToWorld ? [.openToWorld] : [], savedPlan: file)
        if file.plan.limits != nil {
            run.command = .applyWithinLimits(planDigest: digest)
            run.planner = Self.reconcile
            if file.breaksClients == true { run.acceptedRisks.insert(.breakClients) }
        }
        var results = try await context.execute(run, on: file.plan.cluster.name, yes: yes) { plan in
            var plan = plan
            if plan.stage == nil { plan.limits = file.plan.limits }
            preview(plan)
        }
        if results.isEmpty {
            let nothing = Plan(intent: .update, cluster: file.plan.cluster, steps: [])
            preview(nothing)
            results = [OperationResult(plan: nothing, report: nil)]
        }
        if !file.plan.isEmpty, results.allSatisfy({ $0.plan.isEmpty && $0.plan.forecast == nil }) {
            context.say("this plan has already been applied")
        }
        return try results.finalResult
    }
}
