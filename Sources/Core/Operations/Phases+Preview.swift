import ClusterModel
import PlanAudit
import Planning

extension Phases {
    /// Shows one plan that represents the whole command. Its forecast lists the work that isn't in the plan itself.
    func preview(show: (Plan) -> Void) async throws -> [OperationResult] {
        for index in run.planners.indices {
            guard var plan = try await firstPlan(ofPhase: index, isFirstShown: true) else { continue }
            var newRelease = try await open.audit(plan, towards: desired, permissions: run.command.permissions).newRelease
            var forecast = Forecast()
            let isRollPhase = if case .lastPhase = run.laterRoll { true } else { false }
            switch isRollPhase && index == run.planners.count - 1 ? nil : try await laterRoll() {
            case .success(let roll):
                let shown = Set(plan.disruptions.map(\.machine))
                let more = roll.plan.disruptions.filter { !shown.contains($0.machine) }
                newRelease = newRelease ?? roll.newRelease
                // An upgrade creates missing machines with the running release, and a rotation with the old keys.
                let rolledToo = isRollPhase ? (plan.newMachines + roll.plan.newMachines).filter { $0.version != nil } : plan.newMachines
                let restarted = Self.disruptions(ofMachinesStartedBy: plan, resizedBy: roll.plan)
                if isRollPhase, !more.isEmpty {
                    // A roll includes everything that the phases before it do.
                    plan = roll.plan
                } else {
                    forecast = Forecast(disruptions: more, unknown: roll.plan.deferrals?.map(\.explanation) ?? [])
                    let later = (roll.plan.outages ?? []).filter { plan.outages?.contains($0) != true }
                    if !later.isEmpty { plan.outages = (plan.outages ?? []) + later }
                    plan.consents = plan.consents ?? roll.plan.consents
                }
                if run.command != .restore, rolledToo.contains(where: \.role.isNodeRole) {
                    forecast.unknown.append("the machines that are added first are rolled as well")
                }
                forecast.disruptions += restarted
            // Until a restore has put etcd back, nothing else can be planned, as `unplanned` says.
            case .failure where run.command == .restore: break
            case .failure(let error): forecast.unknown = ["the rolling update isn't possible yet: \(error.cause)"]
            case nil: break
            }
            if newRelease != nil || run.command == .upgrade {
                try await open.checkRemovedAPIs(of: desired, run: run)
                plan.notes = ["a backup is taken before the first machine gets the new release"] + (plan.notes ?? [])
            }
            if !run.command.hasFixedSteps {
                forecast.unknown += (plan.deferrals?.map(\.explanation) ?? []).filter { !forecast.unknown.contains($0) } + run.unplanned
            }
            if forecast != Forecast() { plan.forecast = forecast }
            try await checkNewHosts(of: plan)
            show(plan)
            return [OperationResult(plan: plan, report: nil)]
        }
        return []
    }

    /// Planned now, the roll resizes a stopped machine without draining it. By the time it runs, the machine is back in service.
    private static func disruptions(ofMachinesStartedBy plan: Plan, resizedBy roll: Plan) -> [Disruption] {
        plan.targets(of: .startMachine).intersection(roll.targets(of: .resizeMachine))
            .subtracting(plan.targets(of: .resizeMachine)).subtracting(roll.targets(of: .stopMachine))
            .sorted().map { Disruption(machine: $0, actions: [.drainNode, .stopMachine]) }
    }

    /// Refuses a command whose later roll would lose pods or lacks a permission, before the command has changed anything.
    /// - Returns: that roll, or nil if it can't be planned yet.
    @discardableResult
    func checkLaterRoll() async throws -> AuditedPlan? {
        guard case .success(let roll) = try await laterRoll() else { return nil }
        try await open.refuseLosses(roll.plan, accepting: run.savedPlan?.planCommand)
        return roll
    }

    /// Plans the command's later roll now, or returns a blocker that earlier phases may still remove. Returns nil if there is no roll.
    private func laterRoll() async throws -> Result<AuditedPlan, SlipwayError>? {
        var roll = run
        let planner: PlanRun.PlanMaker?
        switch run.laterRoll {
        case nil: planner = nil
        case .lastPhase: planner = run.planners.last
        case .separateRun(let command, let predictor): (roll.command, planner) = (command, predictor)
        }
        guard let planner else { return nil }
        let plan: Plan
        do {
            plan = try await planner(open, desired, nil)
        } catch let error as SlipwayError where error.code != .invalidSpec && error.code != .tryAgain {
            return .failure(error)
        }
        return .success(try await open.audit(plan, towards: desired, permissions: roll.command.permissions))
    }
}
