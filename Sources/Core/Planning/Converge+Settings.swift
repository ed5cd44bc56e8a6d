import Bootstrap
import ClusterModel

/// Orders changes of the user's settings, so that a bad one reaches a single machine.
extension Converge {
    func settingsChange(of machine: MachineSituation) -> SettingsChange? {
        SettingsChange(on: machine.facts, to: NodeSettings(of: machine.design, in: input.desired.spec), role: machine.design.role)
    }

    /// Makes workers wait for the control plane, whose nodes change one at a time, and then for one worker of their pool. Call it after all
    /// other steps are planned.
    mutating func orderSettingsChanges() {
        let first = controlPlane.compactMap(settingsStep)
        for (_, machines) in Dictionary(grouping: workers, by: \.design.pool).sorted(by: { $0.key < $1.key }) {
            let changing = machines.compactMap { machine in settingsStep(of: machine).map { (machine: machine, step: $0) } }
            guard !changing.isEmpty else { continue }
            // A node that is already down can't show whether the settings work, and they may be what repairs it.
            let serving = changing.filter(\.machine.isReady)
            for (_, step) in serving { builder.amend(step) { $0.after += first } }
            guard let canary = canary(among: machines, serving: serving.map(\.machine)) else { continue }
            let node = Address(.node, canary.design.name)
            let validated = builder.add(
                node, .cluster(.validateNode),
                after: apiReady + (prepared[canary.design.name] ?? []) + [Step.id(node, .admitNode)].filter(builder.contains),
                reason: Reason("node", new: "healthy before others follow"))
            for (machine, step) in serving where machine.design.name != canary.design.name {
                builder.amend(step) { $0.after.append(validated) }
            }
        }
    }

    /// Returns the worker that must be healthy with the new settings before the others get them. Prefers one that has them.
    private func canary(among machines: [MachineSituation], serving: [MachineSituation]) -> MachineSituation? {
        let isFree = { (machine: MachineSituation) in !builder.contains(Step.id(Address(.node, machine.design.name), .validateNode)) }
        let done = machines.filter { $0.facts?.specDigest != nil && $0.node?.isAdmitted == true && settingsChange(of: $0) == nil }
        guard !serving.isEmpty else { return nil }
        // If an earlier run's canary didn't become healthy, running the command again must not try the next machine.
        return (done.filter(\.isReady) + done + serving).first(where: isFree)
    }

    /// Returns the step that changes the settings of a machine that keeps running, or nil if there is none.
    private func settingsStep(of machine: MachineSituation) -> String? {
        let step = Step.id(Address(.host, machine.design.name), .installContent)
        return builder.contains(step) && !changedInPlace.contains(machine.design.name) && settingsChange(of: machine) != nil ? step : nil
    }
}
