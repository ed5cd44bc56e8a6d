import ClusterModel

extension Converge {
    /// Makes each new machine that reuses a pod range wait until the previous owner, with its node and route, is deleted.
    mutating func planReusedPodRanges() {
        let created: [DesiredMachine] = builder.steps.compactMap { step in
            if case .cloud(.createMachine(let design)) = step.action { design } else { nil }
        }
        guard !created.isEmpty else { return }
        var owners: [IPv4CIDR: [String]] = [:]
        for (name, entry) in input.state.machines { owners[entry.podCIDR, default: []].append(name) }
        for design in created where input.state.machines[design.name] == nil {
            let removals = (owners[design.podCIDR] ?? []).map { Step.id(Address(.machine, $0), .deleteMachine) }
                .filter(builder.contains).sorted()
            guard !removals.isEmpty else { continue }
            builder.amend(Step.id(Address(.machine, design.name), .createMachine)) { $0.after += removals }
        }
    }
}
