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

    private enum Keys: CodingKey { case store, specChanges }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: Keys.self)
        try container.encodeIfPresent(store, forKey: .store)
        try container.encodeIfPresent(specChanges, forKey: .specChanges)
        try plan.encode(to: encoder)
    }

    func text(as format: OutputFormat, isVerbose: Bool, page: Page) throws -> String {
        try Render.text("Plan", self, as: format) {
            let hasWork = !plan.isEmpty || plan.forecast != nil
            return steps(isVerbose: isVerbose, page: page) + (hasWork ? store.map { "Store: \($0)\n" } ?? "" : "")
        }
    }

    func steps(isVerbose: Bool, page: Page) -> String {
        isVerbose
            ? PlanText(plan: plan, page: page, updateAction: action).text : PlanOutline(plan: plan, page: page, updateAction: action).text
    }
}

extension PlanDocument {
    /// Describes a plan of the running command.
    init(_ plan: Plan, action: String? = nil) {
        let environment = CommandEnvironment.current
        let invocation = environment.console.invocation
        self.init(
            plan: plan.completed(by: invocation), store: try? UserPaths.current.store(invocation.state).url,
            specChanges: environment.pendingChanges.all, action: action)
    }
}
