import ClusterModel
import Operations
import StateStore

/// A plan as it is shown: with the store that it belongs to, and the changes to the spec that lead to it.
struct PlanDocument: Encodable {
    let plan: Plan
    let store: String?
    /// Nil if the command doesn't compare specs.
    let specChanges: [SpecChange]?
    /// Replaces the action in the title of an update.
    var action: String?
    var showsLimits = true

    private enum Keys: CodingKey { case store, specChanges }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: Keys.self)
        try container.encodeIfPresent(store, forKey: .store)
        try container.encodeIfPresent(specChanges, forKey: .specChanges)
        try plan.encode(to: encoder)
    }

    func rendered(as format: OutputFormat, isVerbose: Bool, page: Page) throws -> Rendered {
        try Render.document("Plan", self, as: format) {
            guard plan.stage == nil else { return PlanOutline(plan: plan, page: page).continuation }
            return steps(isVerbose: isVerbose, page: page) + (plan.hasWork ? store.map { "Store: \($0)\n" } ?? "" : "")
        }
    }

    /// Returns the steps of all stages as one plan.
    func steps(isVerbose: Bool, page: Page) -> String {
        let whole = plan.withForecastSteps
        guard isVerbose else { return PlanOutline(plan: whole, page: page, updateAction: action, showsLimits: showsLimits).text }
        return PlanText(plan: whole, page: page, updateAction: action, showsLimits: showsLimits).text
    }
}

extension PlanDocument {
    /// Describes a plan of the running command.
    init(_ plan: Plan, action: String? = nil, showsLimits: Bool = true) {
        let environment = CommandEnvironment.current
        let invocation = environment.console.invocation
        var completed = plan.completed(by: invocation)
        let losses = zip(plan.warnings, completed.warnings).filter { plan.lossWarnings?.contains($0.0.text) == true }
        completed.lossWarnings = Set(losses.map(\.1.text))
        self.init(
            plan: completed, store: try? UserPaths.current.store(invocation.state).url, specChanges: environment.pendingChanges.all,
            action: action, showsLimits: showsLimits)
    }
}
