import ClusterModel

extension Fleet {
    /// Explains where a rolling update of a pool, a role or a machine departs from its selection.
    func warnings(about selection: RollSelection, input: PlanningInput) -> [Advice] {
        guard selection.group != .all, selection.group != .differing else { return [] }
        return unselectedRemovalWarnings(selection, input: input) + alreadyRolledWarnings(selection, input: input)
    }

    private func unselectedRemovalWarnings(_ selection: RollSelection, input: PlanningInput) -> [Advice] {
        let leaving: [Retirement] = controlPlaneChanges.leaving + poolChanges.flatMap(\.leaving)
        let leavingNames = Set(leaving.map(\.entry.name))
        let unselected: [MachineEntry] = leaving.filter { $0.isCreated && !selection.includes($0.entry) }.map(\.entry)

        // Replacements that are removed while the machines they were to replace stay.
        let undone: [MachineEntry] = unselected.filter { entry in
            guard let old = entry.definition.replaces else { return false }
            return input.state.machines[old] != nil && !leavingNames.contains(old)
        }
        let surplus: Set<String> = Set(unselected.map(\.name)).subtracting(undone.map(\.name))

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
        return warnings
    }

    private func alreadyRolledWarnings(_ selection: RollSelection, input: PlanningInput) -> [Advice] {
        guard case .upTo(let lastOrdinals, _) = selection, input.state.rolling != nil else { return [] }

        let selected: [MachineEntry] = input.state.machines.values.filter(selection.includes)
        let areAllRolled = selected.allSatisfy { $0.ordinal > lastOrdinals[$0.pool, default: 0] }
        guard areAllRolled, !selected.isEmpty else { return [] }
        return ["--force skips what an unfinished forced rolling update has already rolled: \(Self.list(selected.map(\.name)))"]
    }

    private static func list(_ names: [String]) -> String { TerminalText.listed(names.sorted(), atMost: 5) }
}
