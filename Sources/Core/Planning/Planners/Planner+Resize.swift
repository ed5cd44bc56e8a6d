public import ClusterModel

extension Planner {
    /// Plans the first stage of resizing the only control plane node while its API is down, for example because it ran out of memory. A
    /// resize keeps the disk and needs neither the API nor a login. The next plan starts the machine.
    /// - Returns: Nil in any other situation.
    static func resizeWithoutAPI(_ input: PlanningInput, scope: ChangeScope) -> Plan? {
        let spec = input.desired.spec.controlPlane
        let machines = input.state.machines.controlPlane
        guard !input.knowsWorkload, spec.strategy == .inPlace else { return nil }
        guard machines.count == 1, let machine = machines.first else { return nil }
        guard machine.instanceType != spec.instanceType else { return nil }
        let status = input.seen.machines[machine.name]?.status
        guard status == .running || status == .stopped else { return nil }
        let reason = Reason("instanceType", old: machine.instanceType, new: spec.instanceType)
        guard scope.rolls(machine, differs: reason) else { return nil }

        let builder = PlanBuilder()
        let address = Address(.machine, machine.name)
        var stopped: String?
        if status == .running {
            stopped = builder.add(address, .cloud(.stopMachine), reason: reason)
        }
        builder.add(address, .cloud(.resizeMachine(instanceType: spec.instanceType)), after: [stopped], reason: reason)
        return Plan(
            intent: .roll, cluster: input.state.identity, steps: builder.steps,
            warnings: ["the API is down, so \(machine.name) is resized without a drain and then started again"],
            deferrals: [.controlPlaneResize])
    }

    /// Plans giving stopped machines their former types back, after the cloud has failed to start them with the new ones.
    /// - Parameter types: The former type of each machine.
    public static func undoResizes(_ input: PlanningInput, to types: [String: String]) -> Plan {
        let builder = PlanBuilder()
        for (name, former) in types.sorted(by: { $0.key < $1.key }) {
            guard let machine = input.seen.machines[name], machine.status == .stopped, machine.instanceType != former else { continue }
            builder.add(
                Address(.machine, name), .cloud(.resizeMachine(instanceType: former)),
                reason: Reason("instanceType", old: machine.instanceType, new: former))
        }
        return Plan(intent: .roll, cluster: input.state.identity, steps: builder.steps)
    }
}
