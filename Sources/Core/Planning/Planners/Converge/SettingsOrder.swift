import ClusterModel

/// Orders changes of the user's settings and of component versions, so that a bad one reaches a single machine.
struct SettingsOrder {
    let fleet: FleetSituation
    let builder: PlanBuilder
    let nodes: NodeSteps

    /// Makes workers wait for the control plane, whose nodes change one at a time, and then for one worker of their pool. Call it after all
    /// other steps are planned.
    func apply() {
        let first = fleet.controlPlane.flatMap(riskySteps)
        for (_, machines) in Dictionary(grouping: fleet.workers, by: \.design.pool).sorted(by: { $0.key < $1.key }) {
            let waiting = workersThatWait(among: machines)
            for (_, step) in waiting { builder.amend(step) { $0.after += first } }
            guard let canary = canary(among: machines, waiting: waiting.map(\.machine)) else { continue }
            let node = Address(.node, canary.design.name)
            let validated = builder.add(
                node, .cluster(.validateNode),
                after: nodes.apiReady + nodes.prepared[canary] + [Step.id(node, .admitNode)].filter(builder.contains),
                reason: Reason("node", new: "healthy before others follow"))
            for (machine, step) in waiting where machine.design.name != canary.design.name {
                builder.amend(step) { $0.after.append(validated) }
            }
        }
    }

    /// Returns the pool's machines that must not get new settings all at once, with their steps.
    private func workersThatWait(among machines: [MachineSituation]) -> [(machine: MachineSituation, step: String)] {
        let changing = machines.compactMap { machine in riskySteps(of: machine).first.map { (machine: machine, step: $0) } }
        // A stopped or unreachable machine doesn't report its settings, so it may have any.
        let unseen = machines.filter { $0.lacksFacts && !$0.needsCreation && $0.entry?.hasNeverServed == false }.compactMap { machine in
            contentStep(of: machine).map { (machine: machine, step: $0) }
        }
        let isPoolStopped: Bool = unseen.count > 1 && machines.allSatisfy(\.lacksFacts) && unseen.contains(where: \.machine.needsStart)
        let hasSettings: Bool = machines.first.map { !NodeSettings(of: $0.design, in: fleet.spec).isEmpty } ?? false
        // A node that is already down can't show whether the settings work, and they may be what repairs it.
        let serving = changing.filter(\.machine.isReady)
        return serving + (!serving.isEmpty || isPoolStopped && hasSettings ? unseen : [])
    }

    /// Returns the worker that must be healthy with the new settings before the others get them. Prefers one that has them.
    private func canary(among machines: [MachineSituation], waiting: [MachineSituation]) -> MachineSituation? {
        guard !waiting.isEmpty else { return nil }
        let isFree = { (machine: MachineSituation) in !builder.contains(Step.id(Address(.node, machine.design.name), .validateNode)) }
        let done = machines.filter { $0.facts?.specDigest != nil && $0.node?.isAdmitted == true && !hasRiskyChange($0) }
        // If an earlier run's canary didn't become healthy, running the command again must not try the next machine.
        return (done.filter(\.isReady) + done + waiting.filter { !$0.lacksFacts || $0.needsStart }).first(where: isFree)
    }

    private func hasRiskyChange(_ machine: MachineSituation) -> Bool {
        repinning(of: machine) != nil || fleet.settingsChange(of: machine) != nil
    }

    /// Returns the step that gives a machine other versions of its companions, such as containerd, if it keeps its Kubernetes release.
    private func repinning(of machine: MachineSituation) -> String? {
        guard machine.facts?.binaries == machine.design.version ?? fleet.version else { return nil }
        let step = Step.id(Address(.host, machine.design.name), .installBinaries)
        return builder.contains(step) ? step : nil
    }

    /// Returns the steps that change the component versions or the settings of a machine that keeps running, in order.
    private func riskySteps(of machine: MachineSituation) -> [String] {
        guard hasRiskyChange(machine), !fleet.changedInPlace.contains(machine.design.name) else { return [] }
        return [repinning(of: machine), contentStep(of: machine)].compactMap(\.self)
    }

    private func contentStep(of machine: MachineSituation) -> String? {
        let step = Step.id(Address(.host, machine.design.name), .installContent)
        return builder.contains(step) && !fleet.changedInPlace.contains(machine.design.name) ? step : nil
    }
}
