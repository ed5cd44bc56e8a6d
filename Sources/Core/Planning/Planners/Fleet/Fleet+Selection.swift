import ClusterModel

extension Fleet {
    /// Explains where a rolling update of a pool, a role or a machine departs from its selection.
    func warnings(about selection: RollSelection, input: PlanningInput) -> [Advice] {
        guard selection.group != .all, selection.group != .differing else { return [] }
        let leaving: [Retirement] = controlPlaneChanges.leaving + poolChanges.flatMap(\.leaving)
        let going = Set(leaving.map(\.entry.name))
        let outside: [MachineEntry] = leaving.filter { $0.isCreated && !selection.includes($0.entry) }.map(\.entry)
        let undone: [MachineEntry] = outside.filter { entry in
            guard let old = entry.design.replaces else { return false }
            return input.state.machines[old] != nil && !going.contains(old)
        }
        let surplus: Set<String> = Set(outside.map(\.name)).subtracting(undone.map(\.name))
        var warnings: [Advice] = []
        if !surplus.isEmpty {
            warnings.append(
                "not selected, but removed as surplus, because a rolling update includes an update: \(Self.list(Array(surplus)))")
        }
        if !undone.isEmpty {
            warnings.append(
                "not selected, but removed as surplus from an unfinished rolling update: \(Self.list(undone.map(\.name))); "
                    + "to finish that rolling update instead, run its command again first")
        }
        guard case .upTo(let ordinals, _) = selection, input.state.rolling != nil else { return warnings }
        let selected: [MachineEntry] = input.state.machines.values.filter(selection.includes)
        let isRolled: Bool = selected.allSatisfy { $0.ordinal > ordinals[$0.pool] ?? 0 }
        if isRolled, !selected.isEmpty {
            warnings.append("--force skips what an unfinished forced rolling update has already rolled: \(Self.list(selected.map(\.name)))")
        }
        return warnings
    }

    private static func list(_ names: [String]) -> String { TerminalText.listed(names.sorted(), atMost: 5) }
}
