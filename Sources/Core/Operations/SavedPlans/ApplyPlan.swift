public import ClusterModel
public import Planning
import StateStore

/// Saves plans, applies them, and resumes those that were partly applied.
///
/// The plan of an update is applied only if planning again gives the same steps. A plan that also rolls has limits instead, and each of
/// its phases is planned when its turn comes.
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
        _ name: String, spec: Cluster? = nil, scope: Scope = .update, drain: DrainOverrides = DrainOverrides()
    ) async throws -> PlanFile {
        _ = try await context.recoveredState(of: name, spec: spec)
        return try await context.locked(name, "plan") { session in
            let state = try await session.known()
            let wanted = try await context.identifyingMovedHosts(in: (spec ?? state.desired).merged(with: state.desired), state: state)
            let desired = try await context.versioningSecretFiles(in: context.readingMirrorVersions(of: wanted, state: state))
            return try await ClusterSession.open(context, session, place: session.known().place(towards: desired)) { open in
                var open = open
                (open.helmTurn, open.isPreview) = (scope == .update ? .withUpdate : .afterRoll, true)
                try await open.preflight(desired, from: state, appliesSpec: true)
                var file: PlanFile
                switch scope {
                case .update: file = try await planned(towards: desired, by: open, drain: drain)
                case .reconcile(let breaksClients):
                    file = try await plannedWithLimits(towards: desired, by: open, drain: drain, breaksClients: breaksClients)
                }
                file.plan.location = await open.location(of: state, region: desired.spec.cloud.place.region)
                file.store = context.store.location
                file.secretFiles = try await context.sealSecretFiles(of: desired)
                return file
            }
        }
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
            return try Self.update(input)
        }
        if let rejection = plan.rejection { throw rejection }
        return try PlanFile(state: try await open.session.known(), desired: desired, facts: facts, plan: plan, drain: drain)
    }

    /// Plans all phases from one observation. The file has their common preview, and limits that allow each of them.
    private func plannedWithLimits(
        towards desired: Cluster, by open: ClusterSession, drain: DrainOverrides, breaksClients: Bool
    ) async throws -> PlanFile {
        let (state, observation) = (try await open.session.known(), try await open.observe())
        var plans: [Plan] = []
        var inputs: [PlanningInput] = []
        let planners: [PlanRun.PlanMaker] = Self.phases.map { planner in
            { open, desired, _ in
                let plan = try await open.plan(desired, drain: drain, observation: observation) { input in
                    inputs.append(input)
                    return try planner(input)
                }
                plans.append(plan)
                return plan
            }
        }
        let run = PlanRun(
            command: .reconcile, planners: planners, drain: drain, acceptedRisks: breaksClients ? [.breakClients] : [],
            laterRoll: .lastPhase)
        let shown = try await Phases(run: run, open: open, desired: desired).preview { _ in }
        guard let input = inputs.first else { throw SlipwayError(.bug, doing: "planning", cause: "no phase was planned") }
        var plan = shown.first?.plan ?? Plan(intent: .update, cluster: state.identity, steps: [])
        guard !plan.needsRollOfAll else {
            throw SlipwayError(
                .refused, at: Address(.cluster, state.name), doing: "planning",
                cause: "a kubelet policy can't change on a node that runs pods, and a saved plan doesn't drain nodes for that",
                hint: "drain and renew each machine: \(slipway: "rolling-update cluster \(state.name) --all --yes")")
        }
        for outage in plans.flatMap({ $0.outages ?? [] }) where plan.outages?.contains(outage) != true {
            // The preview of an earlier phase has the expected outages. `apply` also compares consents with the roll as planned now.
            guard plan.intent == .roll || (outage.cause != .singleReplica && !drain.consents.isEmpty) else { continue }
            plan.outages = (plan.outages ?? []) + [outage]
        }
        plan.limits = PlanLimits(allowing: plans, andTheRestOf: input)
        var file = try PlanFile(state: state, desired: desired, facts: input.observation, plan: plan, drain: drain)
        file.breaksClients = breaksClients ? true : nil
        return file
    }

    /// The phases of a plan with limits. An update includes the repair that `reconcile` runs first, whose preview would hide the rest.
    private static var phases: [(PlanningInput) throws -> Plan] {
        [{ try update($0).withoutRollAdvice }, { try Planner.roll($0, .differing) }]
    }

    private static func update(_ input: PlanningInput) throws -> Plan {
        try Planner.converge(input, intent: input.state.isOnlyPlanned ? .create : .update)
    }

    // MARK: Applying

    /// - Parameter opensToWorld: whether the plan's spec may open the cluster to the whole internet.
    /// - Returns: the result of the last phase.
    /// - Throws: `.refused` if the plan is out of date, or the cluster needs more than it allows; any error of the run.
    public func callAsFunction(
        _ file: PlanFile, opensToWorld: Bool = false, yes: Bool, preview: @Sendable (Plan) -> Void
    ) async throws -> OperationResult {
        let (digest, drain) = (try file.digest, file.overrides)
        let desired = try await context.openSecretFiles(file.secretFiles, into: file.desired)
        // Planning again needs the objects of new charts. They are never encoded, so the file's digest stays the same.
        var withContent = file
        withContent.desired = desired
        let location = context.store.location
        var run = PlanRun(
            command: .apply(planDigest: digest), planners: [{ open, _, before in try await same(withContent, by: open, before: before) }],
            desired: { state in
                guard state.lineage == file.lineage else { throw file.refusal(ofAnotherClusterIn: location) }
                return desired
            }, drain: drain, acceptedRisks: opensToWorld ? [.openToWorld] : [], savedPlan: file)
        if file.plan.limits != nil {
            run.command = .applyPhases(planDigest: digest)
            run.planners = Self.phases.map { planner in
                { open, desired, _ in try await open.planWithinLimits(desired, drain: drain, planner) }
            }
            run.laterRoll = .lastPhase
            if file.breaksClients == true { run.acceptedRisks.insert(.breakClients) }
        }
        var results = try await context.execute(run, on: file.plan.cluster.name, yes: yes) { plan in
            var plan = plan
            if !yes { plan.limits = file.plan.limits }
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

    /// Returns the saved plan if planning again gives the same result.
    private func same(_ file: PlanFile, by open: ClusterSession, before: Plan?) async throws -> Plan {
        // Apply only the plan that was reviewed, not any follow-up plan.
        guard before == nil else { return Plan(intent: file.plan.intent, cluster: file.plan.cluster, steps: []) }
        let now = try await planned(
            towards: file.desired, by: open, drain: file.overrides, advice: .some(file.facts.cluster.workload))
        let isBegun = try await open.session.known().begunPlan == file.digest
        let started = await open.memory.startedPlan
        func refusal(_ cause: String) -> SlipwayError {
            var error = file.refusal(cause)
            let name = file.plan.cluster.name
            if isBegun {
                let status = started?.isFinished == true ? "" : "the plan was partly applied; "
                error.hint = "\(status)to make the cluster match its spec: \(slipway: "update cluster \(name) --yes")"
            }
            return error
        }
        if let cause = file.unreviewedLosses(of: now.plan, seen: try await open.lastObservation()) { throw refusal(cause) }
        if isBegun, file.isContinued(by: now) { return now.plan }
        let differences = try file.differences(from: now)
        // Most of the differences would be the plan's own work.
        if let started, !differences.isEmpty { throw refusal("\(started.summary), and the cluster now needs steps that it doesn't have") }
        guard differences.isEmpty else { throw refusal(file.staleness(differences, stored: now.stored, serial: now.serial)) }
        var plan = file.plan
        (plan.outages, plan.pools, plan.consents) = (now.plan.outages, now.plan.pools, now.plan.consents)
        plan.startsFirst = now.plan.startsFirst
        return plan
    }
}
