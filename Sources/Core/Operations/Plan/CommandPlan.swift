import ClusterModel
import Planning

/// Everything that one command is going to do. It is reviewed as a whole, shown once, and bounds the run.
struct CommandPlan {
    /// The first stage, whose steps are exact.
    let first: Planned
    /// The steps of all stages as one plan, against the first observation.
    let whole: Planned
    /// The stages to run, beginning with the one of `first`.
    let stages: Stages
    let limits: PlanLimits
    /// The work that can't be planned yet, each with the reason.
    let unknown: [String]
    /// Whether a stage installs a Kubernetes release, so that the command needs a backup.
    let installsRelease: Bool

    /// The command as users see it: the first stage's steps, a forecast of the others, and the warnings of all.
    var shown: Plan {
        var plan = whole.plan
        let later = Array(plan.steps.dropFirst(first.plan.steps.count))
        guard !later.isEmpty || !unknown.isEmpty else { return plan }
        plan.steps.removeLast(later.count)
        let disrupted = Set(plan.disruptions.map(\.machine))
        var forecast = Forecast()
        forecast.steps = later.isEmpty ? nil : later
        forecast.disruptions = whole.plan.disruptions.filter { !disrupted.contains($0.machine) }
        forecast.unknown = unknown
        plan.forecast = forecast
        plan.limits = limits
        return plan
    }
}

extension Plan {
    /// Returns the plan followed by the steps that only the later stages have.
    /// - Parameter areCertain: whether the later stages were planned without assumptions. Otherwise, all that is known of them is what
    ///   they do to the machines that they create, start, drain or delete.
    func followed(by later: [Plan], areCertain: Bool) -> Plan {
        guard let last = later.last else { return self }
        let stages = [self] + later
        var whole = self
        var laterSteps = later.flatMap(\.steps)
        if !areCertain {
            let changed = Set(laterSteps.filter { $0.address.kind == .machine || $0.action.name == .drainNode }.map(\.machineName))
            laterSteps.removeAll { !changed.contains($0.machineName) || $0.needsAPIToPlan }
        }
        whole.steps = (steps + laterSteps).uniqued(by: \.id)
        whole.warnings = stages.flatMap(\.warnings).uniqued(by: \.text)
        whole.lossWarnings = Set(stages.flatMap { $0.lossWarnings ?? [] })
        let notes = stages.flatMap { $0.notes ?? [] }.uniqued(by: \.text)
        whole.notes = notes.isEmpty ? nil : notes
        let turns = (areCertain ? stages : [self]).flatMap { $0.turns ?? [] }.uniqued(by: \.machine)
        whole.turns = turns.isEmpty ? nil : turns
        whole.needsRoll = last.needsRoll
        whole.deletesVolumes = last.deletesVolumes
        whole.givesHostsBack = last.givesHostsBack
        whole.networkSummary = stages.lazy.compactMap(\.networkSummary).first
        return whole
    }

    /// The plan for a command that rolls the machines itself, and so shouldn't advise the user to.
    var withoutRollAdvice: Plan {
        var plan = self
        plan.warnings = warnings.map { $0.omitting("rolling-update cluster \(cluster.name)") }
        return plan
    }
}
