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
        let successors = plan.lateSuccessors
        predecessors = Dictionary(successors.map { ($0.value, $0.key) }, uniquingKeysWith: { first, _ in first })
        replacedLater = Set(successors.keys)
        drained = plan.targets(of: .drainNode)
        removed = drained.intersection(plan.targets(of: .deleteMachine)).subtracting(successors.keys)

        let deletions = Set(plan.steps.filter { $0.action.name == .deleteMachine }.map(\.id))
        let creationsAfterSeveralDeletions = plan.steps.filter { step in
            step.action.name == .createMachine && step.after.count(where: deletions.contains) > 1
        }
        let waiting = Set(creationsAfterSeveralDeletions.map(\.address.name))
        dependent = Set(successors.filter { waiting.contains($0.value) }.keys)

        let validated = plan.targets(of: .validateNode)
        func lastStep(of node: String) -> String {
            Step.id(Address(.node, node), validated.contains(node) ? .validateNode : .admitNode)
        }
        let returning = drained.subtracting(removed).union(plan.targets(of: .admitNode))
        nodesByStep = Dictionary(grouping: returning) { lastStep(of: successors[$0] ?? $0) }
    }

    func nodes(returningAfter step: Step) -> [String] { nodesByStep[step.id] ?? [] }
}
