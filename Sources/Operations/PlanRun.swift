import ClusterModel
import Engine
import Planning
import StateStore

/// What a verb brings along: the spec that it leads to, its planners, and what the person allows. `OperationContext.execute` does
/// the rest, the same for every verb, so that each safety rule has one home.
struct PlanRun {
    /// Looks at the cluster and plans towards the spec.
    /// - Parameter before: the first part of the plan, which was applied so that the rest could be looked at. Nil at first.
    typealias PlanMaker = (_ open: ClusterSession, _ desired: Cluster, _ before: Plan?) async throws -> Plan

    /// Names the lock's holder and the run's log.
    var operation: String
    /// Each plans on a fresh look, once the plan before it was applied. Where there are several, empty plans are passed over, and the
    /// last one does whatever those before it have not done.
    var planners: [PlanMaker]
    /// The spec that it leads to.
    var desired: (ClusterState) throws -> Cluster = { $0.desired }
    /// Whether that spec is stored before the first step.
    var storesSpec = true
    /// What else is noted before it.
    var begins: StateChange?
    /// Whether the store must have the archives of images that the spec names.
    var needsImages = true
    /// Whether the cloud is asked first if it can be used, and the store if it is the one of the spec's keeper.
    var checksCloud = true
    /// Whether the person lets the spec open the cluster to everybody.
    var opensToWorld = false
    /// The command that takes the flags by which pods are given up. Nil: the verb takes them itself.
    var acceptingLosses: String?
    /// Whether every machine is replaced, whether it differs or not.
    var rollsAll = false
    /// Whether a new machine that never served is taken away again when the run fails.
    var removesOnFailure = false
    /// Whether a restore that was begun is done when all of its plans are: the cluster is what its spec says.
    var finishesRestore = false
    /// Whether a machine that its zone has no capacity for is planned again in another one.
    var triesOtherZones = true

    /// Whether it asks the asset source for its component versions. A start, a stop or a repair keeps them, and a saved plan has its own.
    var appliesNewVersions: Bool { storesSpec && checksCloud && begins == nil }
}

extension OperationContext {
    /// Applies a verb on a cluster that exists, under its lock.
    /// - Parameter spec: what a recovery may go by where no machine can say it.
    /// - Returns: what came of each plan.
    /// - Throws: `.notFound`; what the next function throws.
    func execute(
        _ run: PlanRun, on name: String, spec: Cluster? = nil, yes: Bool, preview: (Plan) -> Void
    ) async throws -> [OperationResult] {
        _ = try await recoveredState(of: name, spec: spec)
        return try await locked(name, run.operation) { try await execute(run, in: $0, yes: yes, preview: preview) }
    }

    /// Opens a locked cluster, plans, previews, and with `yes` checks, stores the spec and runs the plan.
    /// - Throws: `.invalidSpec` for a spec that opens the cluster to everybody, `.refused` when pods would be lost, unless each was
    ///   allowed; what planning and the run throw.
    func execute(
        _ run: PlanRun, in session: any StateSession, yes: Bool, preview: (Plan) -> Void
    ) async throws -> [OperationResult] {
        let state = try await session.known()
        var desired = try run.desired(state)
        if run.appliesNewVersions { desired = try await readingMirrorVersions(of: desired, state: state) }
        try OpenToWorld.check(desired, stored: state.desired, allowed: run.opensToWorld)
        if run.checksCloud { try checkKeeper(of: desired) }
        if run.needsImages { try await ImageShelf(state.name, in: store).check(desired, stored: state.desired) }
        return try await ClusterSession.open(self, session, place: state.place(towards: desired)) { open in
            if run.checksCloud, yes || open.cloud.provider.traits.isCheckedInPreview {
                try await open.cloud.preflight(desired.sized(by: state))
            }
            var results: [OperationResult] = []
            for (index, planner) in run.planners.enumerated() {
                var plan = try await planner(open, desired, nil)
                if index == 0, state.network == nil, state.machines.isEmpty, !plan.newMachines.isEmpty {
                    plan.warnings += try await open.cloud.checkRights(toCreate: desired, as: state.identity)
                }
                let isLast = index == run.planners.count - 1
                // Where no plan was shown, nobody would hear of a machine that is left as it is.
                let hasNews = isLast && results.isEmpty && !plan.warnings.isEmpty
                if run.planners.count > 1, plan.isEmpty, plan.isFirstPart != true, !hasNews { continue }
                // It would fail at that machine, and keep the roll from starting that replaces it.
                if !isLast, plan.isFirstPart != true, try await open.waitsForSilentMachine(plan) { continue }
                preview(plan)
                // Later plans depend on what comes of this one.
                guard yes else { return results + [OperationResult(plan: plan, report: nil)] }
                results.append(try await open.executeInAnyZone(&plan, of: run, towards: desired, planner: planner, preview: preview))
                // A bastion, then etcd, then the API: each lets more be looked at. A host may have to leave before it joins again.
                for _ in 1...3 + 2 * desired.spec.listedHosts.count where plan.isFirstPart == true {
                    plan = try await planner(open, desired, plan)
                    guard !plan.isEmpty else { continue }
                    preview(plan)
                    results.append(try await open.executeInAnyZone(&plan, of: run, towards: desired, planner: planner, preview: preview))
                }
                guard plan.isFirstPart != true else {
                    throw SlipwayError(
                        .unreachable, at: Address(.cluster, state.name), doing: "planning what is left to do",
                        cause: "the cluster could not be looked at whole", hint: "run the same command again to resume")
                }
            }
            if yes, run.rollsAll, try await session.known().rolling != nil { try await session.record(.rolling(nil)) }
            if yes, run.finishesRestore, let note = try await session.known().restoring {
                if note.from != nil { try await rewriteSecrets(in: session) }
                try await session.record(.restoring(nil))
            }
            return results
        }
    }
}

extension ClusterSession {
    /// Whether it logs in to a machine that has a node, runs, and did not answer when the plan was made.
    fileprivate func waitsForSilentMachine(_ plan: Plan) async throws -> Bool {
        let seen = try await lastObservation()
        let silent = Set(seen.hosts.filter { $0.value.facts == nil }.keys).intersection(seen.cluster.nodes.map(\.name))
        return plan.steps.contains { $0.action.name == .connect && silent.contains($0.address.name) }
    }

    /// Applies a plan that was shown. Where it fails only for want of capacity, a plan for other zones takes its place.
    fileprivate func executeInAnyZone(
        _ plan: inout Plan, of run: PlanRun, towards desired: Cluster, planner: PlanRun.PlanMaker, preview: (Plan) -> Void
    ) async throws -> OperationResult {
        while true {
            do {
                return try await execute(plan, of: run, towards: desired)
            } catch let failure as RunFailure {
                guard run.triesOtherZones, try await leaveFullZones(after: failure, of: plan, towards: desired) else { throw failure }
                // The next plan goes by what was done, not by what was meant.
                let meant = plan.changedInPlace
                plan.steps.removeAll { failure.report.outcomes[$0.id] == nil }
                if run.rollsAll { try await notePoolsChangedInPlace(by: plan, left: meant.subtracting(plan.changedInPlace)) }
            }
            plan = try await planner(self, desired, plan)
            if !plan.isEmpty { preview(plan) }
        }
    }

    private func execute(_ plan: Plan, of run: PlanRun, towards desired: Cluster) async throws -> OperationResult {
        try await refuseLosses(plan, accepting: run.acceptingLosses)
        if run.checksCloud { try await cloud.preflight(plan.newMachines, of: desired) }
        if let change = run.begins { try await session.record(change) }
        if run.storesSpec, try await session.known().desired != desired { try await session.record(.desired(desired)) }
        let state = try await session.known()
        if run.rollsAll, !plan.isEmpty, state.rolling == nil { try await session.record(.rolling(state.highWater)) }
        if !run.rollsAll || plan.isEmpty, state.rolling != nil { try await session.record(.rolling(nil)) }
        guard !plan.isEmpty else {
            // Whoever logs in asks the cloud for addresses anyway. Sizes are shown from the state.
            for change in state.drift(in: try await lastObservation().cloud) {
                if case .machineResized = change { try await session.record(change) }
            }
            return OperationResult(plan: plan, report: nil)
        }
        let name = run.planners.count > 1 ? "\(run.operation)-\(plan.intent.rawValue)" : run.operation
        let report = try await runReleasing(plan, operation: name, removes: run.removesOnFailure)
        if run.rollsAll, plan.isFirstPart == true { try await notePoolsChangedInPlace(by: plan) }
        return OperationResult(plan: plan, report: report)
    }

    /// A pool is changed in place by one plan. Its machines keep their ordinals, so each later part of a roll of all would take them again.
    /// - Parameter left: machines whose turn has not come. Their pools are not done.
    private func notePoolsChangedInPlace(by plan: Plan, left: Set<String> = []) async throws {
        let state = try await session.known()
        func pools(_ names: Set<String>) -> Set<String> { Set(names.compactMap { state.machines[$0]?.design.pool }) }
        let done = pools(plan.changedInPlace).subtracting(pools(left))
        guard !done.isEmpty, let rolling = state.rolling else { return }
        try await session.record(.rolling(rolling.filter { !done.contains($0.key) }))
    }
}

extension [OperationResult] {
    /// What a command with one planner tells of: the last plan.
    /// - Throws: `.bug` when there is none.
    var told: OperationResult {
        get throws {
            guard let last else { throw SlipwayError(.bug, doing: "applying a plan", cause: "nothing came of it") }
            return last
        }
    }
}
