public import ClusterModel
public import Planning
import StateStore

/// Applies a saved plan, provided that planning again gives the same result. Resumes a plan that was partly applied.
public struct ApplyPlan: Sendable {
    private let context: OperationContext

    public init(_ context: OperationContext) { self.context = context }

    /// Creates a plan as `slipway plan` does, and returns it as a plan file.
    public func plan(_ name: String, spec: Cluster? = nil, drain: DrainOverrides = DrainOverrides()) async throws -> PlanFile {
        _ = try await context.recoveredState(of: name, spec: spec)
        return try await context.locked(name, "plan") { session in
            let state = try await session.known()
            let wanted = try await context.identifyingMovedHosts(in: (spec ?? state.desired).resolved(as: state.desired), state: state)
            let desired = try await context.versioningSecretFiles(in: context.readingMirrorVersions(of: wanted, state: state))
            return try await ClusterSession.open(context, session, place: session.known().place(towards: desired)) { open in
                // Without the check, the plan would take hosts that refuse the login for hosts that are down.
                if open.cloud.provider.traits.usesExistingHosts, !state.machines.isEmpty {
                    try await open.cloud.preflight(desired.sized(by: state))
                }
                var file = try await planned(towards: desired, by: open, drain: drain)
                file.plan.location = await open.location(of: state, region: desired.spec.cloud.place.region)
                file.secretFiles = try await context.sealSecretFiles(of: desired)
                return file
            }
        }
    }

    /// - Parameter opensToWorld: whether the plan's spec may open the cluster to the whole internet.
    /// - Throws: `.refused`, listing every difference, if the cluster has changed since the plan was created; any error of the run.
    public func callAsFunction(
        _ file: PlanFile, opensToWorld: Bool = false, yes: Bool, preview: @Sendable (Plan) -> Void
    ) async throws -> OperationResult {
        let name = file.plan.cluster.name
        let desired = try await context.openSecretFiles(file.secretFiles, into: file.desired)
        let run = PlanRun(
            command: .apply(planDigest: try file.digest), planners: [{ open, _, before in try await same(file, by: open, before: before) }],
            desired: { state in
                guard state.lineage == file.lineage else {
                    throw refusal(of: file, "the plan was created for another cluster of that name")
                }
                return desired
            }, drain: file.drain ?? DrainOverrides(), consents: opensToWorld ? [.openToWorld] : [])
        return try await context.execute(run, on: name, yes: yes, preview: preview).finalResult
    }

    /// Returns the saved plan if planning again gives the same result.
    private func same(_ file: PlanFile, by open: ClusterSession, before: Plan?) async throws -> Plan {
        // Apply only the plan that was reviewed, not any follow-up plan.
        guard before == nil else { return Plan(intent: file.plan.intent, cluster: file.plan.cluster, steps: []) }
        let now = try await planned(
            towards: file.desired, by: open, drain: file.drain ?? DrainOverrides(), advice: .some(file.facts.cluster.workload))
        let isBegun = try await open.session.known().begunPlan == file.digest
        // Without a consent, the run refuses a loss anyway.
        let losses = ConsentedLosses(of: now.plan, seen: try await open.lastObservation())
            .added(since: ConsentedLosses(of: file.plan, seen: file.facts), under: file.drain?.consents ?? [])
        guard losses.isEmpty else {
            throw refusal(of: file, "the plan would cause losses that it didn't show: \(losses.joined(separator: "; "))", isBegun: isBegun)
        }
        if isBegun, file.isContinued(by: now) { return now.plan }
        let differences = try file.differences(from: now)
        guard differences.isEmpty else {
            let why = now.stored != file.stored ? "the stored spec was changed" : "the cluster is not as it was"
            throw refusal(
                of: file,
                "\(why) when the plan was created (serial \(file.serial), now \(now.serial)):\n"
                    + differences.map { "  \($0)" }.joined(separator: "\n"),
                isBegun: isBegun)
        }
        var plan = file.plan
        (plan.outages, plan.consents) = (now.plan.outages, now.plan.consents)
        return plan
    }

    private func refusal(of file: PlanFile, _ cause: String, isBegun: Bool = false) -> SlipwayError {
        let name = file.plan.cluster.name
        return SlipwayError(
            .refused, at: Address(.cluster, name), doing: "applying the plan", cause: cause,
            hint: isBegun
                ? "the plan was partly applied; to make the cluster match its spec: slipway update cluster \(name) --yes"
                : "create a new plan: slipway plan cluster \(name) --out FILE")
    }

    /// - Parameter advice: pods and disruption budgets to plan with instead of the observed ones.
    private func planned(
        towards desired: Cluster, by open: ClusterSession, drain: DrainOverrides, advice: ClusterObservation.Workload?? = nil
    ) async throws -> PlanFile {
        var observation = try await open.observe()
        if let advice { observation.cluster.workload = advice }
        var facts = observation
        let plan = try await open.plan(desired, drain: drain, observation: observation) { input in
            facts = input.observation
            return try Planner.converge(input, intent: .update)
        }
        return try PlanFile(state: try await open.session.known(), desired: desired, facts: facts, plan: plan, drain: drain)
    }
}
