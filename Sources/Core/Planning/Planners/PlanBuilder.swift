import ClusterModel

/// Collects a plan's steps and indexes them by ID, so that later steps can depend on or amend them.
final class PlanBuilder {
    private(set) var steps: [Step] = []
    var grants: [TokenGrant] = []
    var warnings: [Advice] = []
    /// The value for `Plan.networkSummary`.
    var networkSummary: String?
    private var index: [String: Int] = [:]

    /// The longest list of IDs in which duplicates are found without a set.
    private static let shortListLimit = 8

    /// Adds a step and returns its id.
    @discardableResult
    func add(
        _ address: Address, _ action: Action, after: [String?] = [], tokens: [Token] = [], takes: [Token] = [],
        gives: [Token] = [], guards: [Guard] = [], reason: Reason
    ) -> String {
        let predecessors = Self.distinct(after.compactMap { $0 })
        var step = Step(address, action, after: predecessors, tokens: tokens, guards: guards, reason: reason)
        if !takes.isEmpty {
            step.takes = takes
        }
        if !gives.isEmpty {
            step.gives = gives
        }
        index[step.id] = steps.count
        steps.append(step)
        return step.id
    }

    func contains(_ id: String) -> Bool { index[id] != nil }

    /// Modifies an existing step.
    func amend(_ id: String, _ change: (inout Step) -> Void) {
        guard let index = index[id] else { preconditionFailure("the plan has no step \(id)") }
        change(&steps[index])
        steps[index].after = Self.distinct(steps[index].after)
    }

    /// Returns the first occurrence of each ID.
    private static func distinct(_ ids: [String]) -> [String] {
        guard ids.count > 1 else { return ids }
        // Most steps wait for a few others, and comparing those is cheaper than hashing them.
        guard ids.count > shortListLimit else {
            let firstPositions = ids.indices.filter { !ids[..<$0].contains(ids[$0]) }
            return firstPositions.map { ids[$0] }
        }
        var seen = Set<String>(minimumCapacity: ids.count)
        return ids.filter { seen.insert($0).inserted }
    }

    /// Sorts the steps topologically by `after`, keeping their current order where possible.
    func sort() {
        let order = topologicalOrder()
        guard !order.elementsEqual(steps.indices) else { return }

        var newPositions = order
        for (new, old) in order.enumerated() {
            newPositions[old] = new
        }
        steps = order.map { steps[$0] }
        index = index.mapValues { newPositions[$0] }
    }

    /// Returns the steps' current positions, in the order that `sort` gives them.
    private func topologicalOrder() -> [Int] {
        let dependencies: [[Int]] = steps.map { step in step.after.compactMap { index[$0] }.sorted() }
        var order: [Int] = []
        var isPlaced = [Bool](repeating: false, count: steps.count)
        var isVisited = isPlaced

        // Depth first, so that a step's dependencies are placed right before it.
        for start in steps.indices where !isPlaced[start] {
            var path = [start]
            while let top = path.last {
                if isPlaced[top] {
                    path.removeLast()
                    continue
                }
                isVisited[top] = true
                let missing = dependencies[top].filter { !isPlaced[$0] && !isVisited[$0] }
                guard missing.isEmpty else {
                    path += missing.reversed()
                    continue
                }
                isPlaced[top] = true
                order.append(top)
                path.removeLast()
            }
        }
        return order
    }
}
