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
            if !isRollPhase || index < run.planners.count - 1 {
                var seen = open
                // Pods aren't read for an empty plan, and the roll needs them.
                if !plan.isEmpty { seen.fixedObservation = await open.memory.observation }
                let phases = Phases(run: run, open: seen, desired: desired)
                if let roll = try await phases.laterRoll() {
                    if case .success(let audited) = roll { newRelease = newRelease ?? audited.newRelease }
                    let later = try await phases.predictedPlans(after: plan, ofPhase: index)
                    (plan, forecast) = try await phases.summary(of: plan, roll: roll.map(\.plan), predicted: later)
                }
            }
            let missing = try await review(preview: &plan, installsRelease: newRelease != nil || run.command == .upgrade)
            if !run.command.hasFixedSteps {
                forecast.unknown += (plan.deferrals?.map(\.explanation) ?? []).filter { !forecast.unknown.contains($0) } + run.unplanned
            }
            if forecast != Forecast() { plan.forecast = forecast }
            show(plan)
            var result = OperationResult(plan: plan, report: nil)
            result.missingConsents = missing
            return [result]
        }
        return []
    }

    private var isRollPhase: Bool { if case .lastPhase = run.laterRoll { true } else { false } }

    /// Returns the plan to show for the command, and the forecast of what that plan leaves out.
    /// - Parameters:
    ///   - roll: the roll as it would be planned now.
    ///   - predicted: the plans that follow `first`, or nil if they can't be predicted. Then `roll` is the best estimate.
    private func summary(
        of first: Plan, roll: Result<Plan, SlipwayError>, predicted: Result<[Plan], SlipwayError>?
    ) async throws -> (Plan, Forecast) {
        let current = try? roll.get()
        let later: [Plan]
        var forecast = Forecast()
        switch predicted ?? roll.map({ [$0] }) {
        case .success(let plans):
            later = plans
            forecast.unknown = plans.last?.deferrals?.map(\.explanation) ?? []
        case .failure(let error):
            later = current.map { [$0] } ?? []
            // Until a restore has put etcd back, nothing else can be planned, as `unplanned` says.
            if run.command != .restore {
                forecast.unknown = ["the rolling update isn't possible yet: \(error.cause)\(error.hint.map { "; \($0.text)" } ?? "")"]
            }
        }
        let own = first.disruptionsByMachine
        let all = later.reduce(own) { known, plan in known.merging(plan.disruptionsByMachine) { earlier, _ in earlier } }
        // The roll treats a machine that is down differently once the first plan has started or replaced it.
        let down = try await open.lastObservation().machines(of: try await open.session.known()) { !$0.isInService }
        let returning = down.intersection(first.steps.map(\.machineName))
        var plan = first
        if isRollPhase, returning.isEmpty, let current, current.represents(all, beyond: own) {
            plan = current
            let withHeldVersion = ([first] + later).flatMap(\.newMachines).filter { $0.version != nil }.map(\.name)
            let interim = withHeldVersion.filter { all[$0]?.contains(.deleteMachine) == true }
            if !interim.isEmpty { plan.warnings.append(Self.warning(onInterimMachines: interim)) }
        } else {
            var outages = current?.outages ?? []
            var startsFirst = current?.startsFirst ?? []
            if !returning.isEmpty {
                let known = (first.outages ?? []) + outages
                let effects = try await expectedEffects(of: [first] + later, returning: returning)
                startsFirst = effects.startsFirst
                outages = effects.outages.map { expected in
                    known.first { $0.application == expected.application && $0.cause == expected.cause } ?? expected
                }
                if predicted != nil, let note = Self.note(onMachinesCreatedBy: later) { plan.notes = (first.notes ?? []) + [note] }
            }
            outages.removeAll { first.outages?.contains($0) == true }
            if !outages.isEmpty { plan.outages = (first.outages ?? []) + outages }
            if !startsFirst.isEmpty { plan.startsFirst = Set(startsFirst).union(first.startsFirst ?? []).sorted() }
            plan.pools = current?.pools ?? first.pools
            plan.consents = first.consents ?? current?.consents
            if isRollPhase, all.count > own.count {
                let known = Set(first.warnings)
                // A predicted plan has no forecast, so it lacks the warnings about budgets.
                let seen = try await open.lastObservation()
                let budgets = predicted == nil ? [] : current.map { Planner.warnings(onBudgetsBlocking: $0, seen: seen) } ?? []
                plan.warnings += ((later.last?.warnings ?? []) + budgets).filter { !known.contains($0) }
            }
        }
        if isRollPhase, let current { plan.addHelmSteps(of: current) }
        let shown = plan.disruptionsByMachine
        forecast.disruptions = all.filter { shown[$0.key] == nil }.sorted { $0.key < $1.key }
            .map { Disruption(machine: $0.key, actions: $0.value) }
        if predicted == nil, let current, run.command != .restore {
            // An upgrade creates missing machines with the running release, and a rotation with the old keys.
            let added = isRollPhase ? (first.newMachines + current.newMachines).filter { $0.version != nil } : first.newMachines
            if added.contains(where: \.role.isNodeRole) { forecast.unknown.append("the machines that are added first are rolled as well") }
        }
        return (plan, forecast)
    }

    /// The roll shows these machines as if they were final, but an earlier phase creates them before the control plane is upgraded.
    private static func warning(onInterimMachines names: [String]) -> Advice {
        "\(names.joined(separator: ", ")) will first be added with the running release, and then replaced like the other machines"
    }

    /// A forecast lists only disruptions, but new machines cost money.
    private static func note(onMachinesCreatedBy plans: [Plan]) -> Advice? {
        let counts = Dictionary(plans.flatMap(\.newMachines).map { ($0.instanceType, 1) }, uniquingKeysWith: +)
        guard !counts.isEmpty else { return nil }
        let kinds = counts.sorted { $0.key < $1.key }.map { "\(TerminalText.counted($0.value, "machine")) of type \($0.key)" }
        return "the later phases create \(kinds.joined(separator: ", "))"
    }

    private func expectedEffects(of plans: [Plan], returning: Set<String>) async throws -> OutageForecast.Result {
        let (seen, state) = (try await open.lastObservation(), try await open.session.known())
        guard var input = ForecastInput(phases: plans, returning: returning, seen: seen, state: state, spec: desired.spec, drain: run.drain)
        else { return OutageForecast.Result() }
        return try await open.forecast(completing: &input, state: state.refreshed(by: seen.cloud))
    }

    /// Plans what follows a phase, each plan against what the earlier ones leave. Returns nil if the observation doesn't allow that.
    private func predictedPlans(after first: Plan, ofPhase index: Int) async throws -> Result<[Plan], SlipwayError>? {
        guard run.command != .restore, let seen = open.fixedObservation, Prediction.isPossible(from: seen) else { return nil }
        var assuming = open
        assuming.assumedPlans = [first]
        return try await Self.catchingBlocker {
            for next in run.planners.indices.dropFirst(index + 1) {
                let phases = Phases(run: run, open: assuming, desired: desired)
                if let plan = try await phases.firstPlan(ofPhase: next, isFirstShown: false) { assuming.assumedPlans.append(plan) }
            }
            if case .separateRun(_, let planner) = run.laterRoll {
                let roll = try await planner(assuming, desired, nil)
                assuming.assumedPlans.append(roll)
            }
            return Array(assuming.assumedPlans.dropFirst())
        }
    }

    /// Refuses a command whose later roll would lose pods or lacks a permission, before the command has changed anything.
    /// - Returns: that roll, or nil if it can't be planned yet.
    @discardableResult
    func checkLaterRoll() async throws -> AuditedPlan? {
        guard case .success(let roll) = try await laterRoll() else { return nil }
        var plan = roll.plan
        let stopped = Set(try await open.lastObservation().cloud.machines.filter { $0.status == .stopped }.map(\.name))
        if isRollPhase, !stopped.isEmpty {
            // An earlier phase starts these machines. If an outage remains after all, the roll is refused when its turn comes.
            let remaining = Set(try await expectedEffects(of: [plan], returning: stopped).outages.filter(\.needsConsent).map(\.application))
            plan.outages?.removeAll { !remaining.contains($0.application) }
        }
        try await enforce(PlanCheck.losses + [.cloud], on: plan)
        return roll
    }

    /// Refuses a command whose Helm releases would be refused after its roll.
    func checkLaterReleases() async throws {
        if case .success(let roll) = try await laterRoll() { try await enforce([.objects], on: roll.plan) }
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
        switch try await Self.catchingBlocker({ try await planner(open, desired, nil) }) {
        case .success(let plan): return .success(try await open.audit(plan, towards: desired, permissions: roll.command.permissions))
        case .failure(let error): return .failure(error)
        }
    }

    /// Returns the errors that depend on the cluster's condition, and throws the others.
    private static func catchingBlocker<Value>(_ plan: () async throws -> Value) async throws -> Result<Value, SlipwayError> {
        do {
            return .success(try await plan())
        } catch let error as SlipwayError where error.code != .invalidSpec && error.code != .tryAgain {
            return .failure(error)
        }
    }
}

extension Plan {
    /// The plan for a command that rolls the machines itself, and so shouldn't advise the user to.
    var withoutRollAdvice: Plan {
        var plan = self
        plan.warnings = warnings.map { $0.omitting("rolling-update cluster \(cluster.name)") }
        return plan
    }

    /// Adds the work on Helm releases that follows a later roll, so that it is reviewed too.
    fileprivate mutating func addHelmSteps(of roll: Plan) {
        var known = Set(steps.map(\.id))
        for var step in roll.steps.drop(while: { $0.address.kind != .release }) where !known.contains(step.id) {
            step.after.removeAll { !known.contains($0) }
            known.insert(step.id)
            steps.append(step)
            warnings += (step.warnings ?? []).filter { !warnings.contains($0) }
        }
    }

    fileprivate var disruptionsByMachine: [String: [Action.Name]] {
        Dictionary(disruptions.map { ($0.machine, $0.actions) }, uniquingKeysWith: { first, _ in first })
    }

    /// Returns whether this roll can be shown for the whole command. It includes the work of the earlier phases, but after those it may
    /// choose other machines or treat them differently.
    /// - Parameters:
    ///   - all: the disruptions of the whole command.
    ///   - first: those of its first plan.
    fileprivate func represents(_ all: [String: [Action.Name]], beyond first: [String: [Action.Name]]) -> Bool {
        let own = disruptions
        return own.contains { first[$0.machine] == nil } && own.allSatisfy { Set(all[$0.machine] ?? []) == Set($0.actions) }
    }
}
