import ClusterModel
import Planning

/// The stages that a command has left. The prediction and the run go through them in the same way.
struct Stages {
    struct Stage {
        var planner: PlanRun.PlanMaker
        var command: CommandKind
        /// The spec that the stage works with, if it comes before the command's own is stored.
        var formerSpec: Cluster?
    }

    private var remaining: [Stage]
    /// The plans that the current stage's planner has already made.
    private var earlier: [Plan] = []
    private var deferredPlans = 0
    /// Workers that a later stage deletes, and whose repair the earlier ones therefore skip.
    var leaving: Set<String> = []
    /// The ones among them that have already failed in this command.
    var failed: Set<String> = []

    init(_ stages: [Stage]) { remaining = stages }

    var current: Stage? { remaining.first }
    var isAtLastStage: Bool { remaining.count == 1 }

    mutating func prepend(_ stage: Stage) { remaining.insert(stage, at: 0) }

    mutating func append(_ stage: Stage) { remaining.append(stage) }

    /// Plans the current stage, or returns nil if there is none.
    func plan(with base: StagePlanner) async throws -> Planned? {
        guard let stage = current else { return nil }
        var planner = base
        planner.earlier = earlier
        planner.desired = stage.formerSpec ?? base.desired
        let planned = try await stage.planner(planner)
        guard planned.plan.isDeferred || !isAtLastStage || !failed.isEmpty else { return planned }
        planner.unrepaired = unrepaired(in: planned)
        guard !planner.unrepaired.isEmpty else { return planned }
        planner.observation = planned.seen
        return try await stage.planner(planner)
    }

    /// Returns the leaving workers whose repair the plan would wait for.
    func unrepaired(in planned: Planned) -> Set<String> {
        guard !leaving.isEmpty else { return [] }
        // While the API is down, a stopped worker is started, because only a running one shows which pods its removal would lose.
        let knowsPods = planned.seen.cluster.api.status == .ready
        let down = planned.seen.machines(of: planned.state) { $0.awaitsRepair || knowsPods && $0.power == .stopped }
        let kept = Set(planned.plan.steps.map(\.machineName)).subtracting(planned.plan.targets(of: .deleteMachine))
        return leaving.intersection(down.union(failed)).intersection(kept)
    }

    /// Returns the leaving workers that the plan brings back, and that the command can do without if they don't come.
    func skippable(in planned: Planned) -> Set<String> {
        leaving.subtracting(failed).intersection(planned.seen.machines(of: planned.state) { $0.power == .stopped })
    }

    /// Moves on after a plan has been applied. A deferred plan's stage is planned again.
    /// - Throws: `.unreachable` if a stage stays deferred.
    mutating func advance(after planned: Planned) throws {
        guard let reason = planned.plan.deferrals?.first, current?.command.hasFixedSteps == false else {
            remaining.removeFirst()
            earlier = []
            deferredPlans = 0
            return
        }
        earlier.append(planned.plan)
        deferredPlans += 1
        // A bastion, then etcd, then the API: each reveals more. A host may have to leave before it joins again.
        let mostDeferrals = 4 + 2 * planned.desired.spec.listedHosts.count
        guard deferredPlans > mostDeferrals else { return }
        throw SlipwayError(
            .unreachable, at: Address(.cluster, planned.state.name), doing: "planning the rest of the command", cause: reason.explanation,
            hint: "run the same command again to resume")
    }

    /// Stays at the current stage after its plan has failed.
    /// - Parameter done: the steps that succeeded. The next plan depends on those, and not on what was intended.
    mutating func retry(after done: Plan) { earlier.append(done) }
}

extension CommandKind {
    /// Returns the record of a roll of all machines that has to be stored before a plan, or nil if the stored one is right.
    func rollRecord(before plan: Plan, in state: ClusterState) -> StateChange? {
        if rollsAll, !plan.isEmpty || plan.isDeferred { return state.rolling == nil ? .rolling(state.highWater) : nil }
        // Applying a spec in any other way abandons an interrupted roll of all machines. Stopping and starting doesn't.
        return updatesAllMachines && state.rolling != nil ? .rolling(nil) : nil
    }

    /// Returns the record without the pools that are finished. Machines changed in place keep their ordinals, so later plans would roll
    /// them again.
    /// - Parameter left: machines whose turn hasn't come. Their pools aren't done.
    func rollRecord(after plan: Plan, left: Set<String> = [], in state: ClusterState) -> StateChange? {
        func pools(_ names: Set<String>) -> Set<String> { Set(names.compactMap { state.machines[$0]?.definition.pool }) }
        let done = pools(plan.changedInPlace).subtracting(pools(left))
        guard rollsAll, !done.isEmpty, let rolling = state.rolling else { return nil }
        return .rolling(rolling.filter { !done.contains($0.key) })
    }
}
