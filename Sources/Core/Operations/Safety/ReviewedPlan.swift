import ClusterModel
import PlanAudit
import Planning

/// A plan that may be applied, with what its guards need. Only this file can create one, and `ClusterSession.run` accepts nothing else.
struct ReviewedPlan: Sendable {
    let plan: Plan
    /// The admitted observation that the plan was based on. Nil for a delete, which reads only the cloud.
    let seen: Observation?
    let drain: DrainOverrides
    /// The baseline that the run is held to.
    var baseline: Baseline?

    fileprivate init(_ audited: AuditedPlan, seen: Observation?, drain: DrainOverrides) {
        (plan, self.seen, self.drain) = (audited.plan, seen, drain)
    }
}

extension Phases {
    /// Reviews a plan that is about to be applied, and takes the backups that it needs.
    /// - Throws: the error of the first check that refuses the plan or lacks a consent.
    func review(_ plan: Plan) async throws -> ReviewedPlan {
        let audited = try await open.audit(plan, towards: desired, permissions: run.command.permissions)
        let isFirstOfUpgrade = await !open.memory.isUpgradePrepared && audited.newRelease != nil
        try await enforce(PlanCheck.allCases, on: plan, installsRelease: isFirstOfUpgrade)
        if isFirstOfUpgrade { try await open.prepareUpgrade(to: desired, for: plan) }
        try await open.prepareEtcdUpgrade(to: desired, for: plan)
        return ReviewedPlan(audited, seen: try await open.lastObservation(), drain: await open.memory.drain)
    }

    /// - Throws: the error of the first check that refuses the plan or lacks a consent.
    func enforce(_ checks: [PlanCheck], on plan: Plan, installsRelease: Bool = false) async throws {
        for check in checks {
            switch try await verdict(of: check, on: plan, installsRelease: installsRelease, isPreview: false) {
            case .refuses(let error), .needsConsent(_, let error): throw error
            case .informs, nil: break
            }
        }
    }

    /// Adds the checks' notes to a plan that is only shown.
    /// - Returns: the flags that the command would need.
    func review(preview plan: inout Plan, installsRelease: Bool) async throws -> [Plan.Consent] {
        var missing: [Plan.Consent] = []
        for check in PlanCheck.allCases {
            switch try await verdict(of: check, on: plan, installsRelease: installsRelease, isPreview: true) {
            case .refuses(let error): throw error
            case .needsConsent(let consents, _): missing += consents
            case .informs(let note): plan.notes = ["\(note)"] + (plan.notes ?? [])
            case nil: break
            }
        }
        return missing
    }

    /// Returns nil if the check has nothing to say.
    private func verdict(of check: PlanCheck, on plan: Plan, installsRelease: Bool, isPreview: Bool) async throws -> Verdict? {
        let state = try await open.session.known()
        func losses() async throws -> LossChecks {
            LossChecks(
                plan: plan, state: state, seen: try await open.lastObservation(), drain: await open.memory.drain,
                accepting: commandAcceptingLosses)
        }
        switch check {
        // A repair or a restore must go on without the add-on. Its step is refused instead.
        case .objects: return run.command.appliesSpec && run.command != .restore ? try await losses().objects : nil
        case .volumes: return try await losses().volumes
        case .pods: return try await losses().pods
        case .outages: return try await losses().outages
        case .cloud:
            guard run.command.checksCloud || run.command == .create(isNew: true),
                open.cloud.provider.traits.runsChecks(isPreview: isPreview)
            else { return nil }
            let seen = try await open.lastObservation().cloud
            return try await CloudReview(plan: plan, state: state, desired: desired, seen: seen, cloud: open.cloud).verdict()
        case .newMachines:
            // A preview checks only the hosts that an existing cluster claims, so that it doesn't promise what the run would refuse.
            let claimsHosts = open.cloud.provider.traits.usesExistingHosts && !state.machines.isEmpty
            guard run.command.checksCloud, claimsHosts || !isPreview else { return nil }
            do {
                try await open.cloud.checks.checkNewMachines(plan.newMachines, of: desired)
                return nil
            } catch let error as SlipwayError {
                return .refuses(error)
            }
        case .release:
            guard installsRelease else { return nil }
            return try await open.removedAPIs(of: desired, run: run).map(Verdict.refuses)
                ?? .informs("a backup is taken before the first machine gets the new release")
        }
    }
}

extension ClusterSession {
    /// Reviews a plan that only tidies up after another. The audit suffices, because it drains nothing that serves.
    func reviewCleanup(_ plan: Plan, permissions: Permissions) async throws -> ReviewedPlan {
        var reviewed = ReviewedPlan(
            try await audit(plan, permissions: permissions), seen: try await lastObservation(), drain: await memory.drain)
        reviewed.baseline = await memory.baseline
        return reviewed
    }

    /// Reviews the deletion of the whole cluster, whose store `observeForDelete` has admitted.
    func reviewDeletion(_ plan: Plan, state: ClusterState?, seen: CloudObservation) throws -> ReviewedPlan {
        let audited = try AuditedPlan(
            plan, state: state, observation: Observation(cloud: seen), permissions: CommandKind.delete.permissions)
        return ReviewedPlan(audited, seen: nil, drain: DrainOverrides())
    }
}
