import ClusterModel

extension Converge {
    /// Makes each new machine that reuses a pod range wait until the previous owner, with its node and route, is deleted.
    mutating func planReusedPodRanges() {
        let owners = Dictionary(grouping: input.state.machines.values, by: \.podCIDR)
        for case .cloud(.createMachine(let design)) in builder.steps.map(\.action) where input.state.machines[design.name] == nil {
            let removals = (owners[design.podCIDR] ?? []).map { Step.id(Address(.machine, $0.name), .deleteMachine) }
                .filter(builder.contains).sorted()
            guard !removals.isEmpty else { continue }
            builder.amend(Step.id(Address(.machine, design.name), .createMachine)) { $0.after += removals }
        }
    }
}
