import ClusterModel
import Planning

/// The steps of a plan after which the pods of each node must be ready again.
struct ReturnPoints: Sendable {
    let drained: Set<String>
    /// Drained nodes whose pods must be ready elsewhere before the node is deleted. The pods of the others may find room only once the node
    /// or its replacement is in service.
    let removed: Set<String>
    /// Nodes whose replacement waits for another machine to be deleted, so that machine's drain can't wait for it.
    let dependent: Set<String>
    /// The node that is deleted to make way for each new one.
    let predecessors: [String: String]
    let replacedLater: Set<String>
    private let nodesByStep: [String: [String]]

    init(_ plan: Plan) {
        let late = plan.lateSuccessors
        let validated = plan.targets(of: .validateNode)
        func lastStep(of node: String) -> String { Step.id(Address(.node, node), validated.contains(node) ? .validateNode : .admitNode) }
        predecessors = Dictionary(late.map { ($0.value, $0.key) }, uniquingKeysWith: { first, _ in first })
        replacedLater = Set(late.keys)
        drained = plan.targets(of: .drainNode)
        removed = drained.intersection(plan.targets(of: .deleteMachine)).subtracting(late.keys)
        let deletions = Set(plan.steps.filter { $0.action.name == .deleteMachine }.map(\.id))
        let waiting = Set(
            plan.steps.filter { $0.action.name == .createMachine && $0.after.count(where: deletions.contains) > 1 }.map(\.address.name))
        dependent = Set(late.filter { waiting.contains($0.value) }.keys)
        let nodes = drained.subtracting(removed).union(plan.targets(of: .admitNode))
        nodesByStep = Dictionary(grouping: nodes) { lastStep(of: late[$0] ?? $0) }
    }

    func nodes(returningAfter step: Step) -> [String] { nodesByStep[step.id] ?? [] }
}
