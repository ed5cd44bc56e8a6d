import ClusterModel

/// Orders changes of the user's settings and of component versions, so that a bad one reaches a single machine.
struct SettingsOrder {
    let fleet: FleetSituation
    let builder: PlanBuilder
    let nodes: NodeSteps

    /// Makes workers wait for the control plane, whose nodes change one at a time, and then for one worker of their pool. Call it after all
    /// other steps are planned.
    func apply() {
        let controlPlaneSteps = fleet.controlPlane.flatMap(riskySteps)
        let pools = Dictionary(grouping: fleet.workers, by: \.definition.pool)
        for (_, machines) in pools.sorted(by: { $0.key < $1.key }) {
            let waiting = workersThatWait(among: machines)
            for (_, step) in waiting {
                builder.amend(step) { $0.after += controlPlaneSteps }
            }

            guard let canary = canary(among: machines, waiting: waiting.map(\.machine)) else { continue }
            let validated = validate(canary)
            for (machine, step) in waiting where machine.definition.name != canary.definition.name {
                builder.amend(step) { $0.after.append(validated) }
            }
        }
    }

    private func validate(_ canary: MachineSituation) -> String {
        var before = nodes.apiReady + nodes.prepared[canary]
        if let admitted = builder.admission(of: canary.definition.name) {
            before.append(admitted)
        }
        return builder.add(
            Address(.node, canary.definition.name), .cluster(.validateNode), after: before,
            reason: Reason("node", new: "healthy before others follow"))
    }

    /// Returns the pool's machines that must not get new settings all at once, with their steps.
    private func workersThatWait(among machines: [MachineSituation]) -> [(machine: MachineSituation, step: String)] {
        let changing = machines.compactMap { machine in
            riskySteps(of: machine).first.map { (machine: machine, step: $0) }
        }
        let unseen = machines.filter(hasUnknownSettings).compactMap { machine in
            contentStep(of: machine).map { (machine: machine, step: $0) }
        }

        // A node that is already down can't show whether the settings work, and they may be what repairs it.
        let serving = changing.filter(\.machine.isReady)
        guard serving.isEmpty else { return serving + unseen }

        let isPoolStopped: Bool = machines.allSatisfy(\.lacksFacts) && unseen.contains(where: \.machine.needsStart)
        guard isPoolStopped, unseen.count > 1, let first = machines.first else { return [] }
        let hasSettings = !NodeSettings(of: first.definition, in: fleet.spec).isEmpty
        return hasSettings ? unseen : []
    }

    /// A stopped or unreachable machine doesn't report its settings, so it may have any.
    private func hasUnknownSettings(_ machine: MachineSituation) -> Bool {
        machine.lacksFacts && !machine.needsCreation && machine.entry?.hasNeverServed == false
    }

    /// Returns the worker that must be healthy with the new settings before the others get them. Prefers one that has them.
    private func canary(among machines: [MachineSituation], waiting: [MachineSituation]) -> MachineSituation? {
        guard !waiting.isEmpty else { return nil }
        let done = machines.filter(isAdmittedWithNewSettings)
        let reachable = waiting.filter { !$0.lacksFacts || $0.needsStart }
        // If an earlier run's canary didn't become healthy, running the command again must not try the next machine.
        let candidates = done.filter(\.isReady) + done + reachable
        return candidates.first { !isValidatedByPlan($0) }
    }

    private func isAdmittedWithNewSettings(_ machine: MachineSituation) -> Bool {
        let isSetUp = machine.facts?.specDigest != nil && machine.node?.isAdmitted == true
        return isSetUp && !hasRiskyChange(machine)
    }

    private func isValidatedByPlan(_ machine: MachineSituation) -> Bool {
        builder.contains(Step.id(Address(.node, machine.definition.name), .validateNode))
    }

    private func hasRiskyChange(_ machine: MachineSituation) -> Bool {
        repinning(of: machine) != nil || fleet.settingsChange(of: machine) != nil
    }

    /// Returns the step that gives a machine other versions of its companions, such as containerd, if it keeps its Kubernetes release.
    private func repinning(of machine: MachineSituation) -> String? {
        let version = machine.definition.version ?? fleet.version
        guard machine.facts?.binaries == version else { return nil }
        let step = Step.id(Address(.host, machine.definition.name), .installBinaries)
        return builder.contains(step) ? step : nil
    }

    /// Returns the steps that change the component versions or the settings of a machine that keeps running, in order.
    private func riskySteps(of machine: MachineSituation) -> [String] {
        guard hasRiskyChange(machine), !fleet.changedInPlace.contains(machine.definition.name) else { return [] }
        return [repinning(of: machine), contentStep(of: machine)].compactMap(\.self)
    }

    private func contentStep(of machine: MachineSituation) -> String? {
        guard !fleet.changedInPlace.contains(machine.definition.name) else { return nil }
        let step = Step.id(Address(.host, machine.definition.name), .installContent)
        return builder.contains(step) ? step : nil
    }
}
