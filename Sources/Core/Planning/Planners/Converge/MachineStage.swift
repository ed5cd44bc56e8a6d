import ClusterModel

struct MachineSteps {
    var prepared = StepsByMachine()
    /// The step that routes each machine's pod range, if the route is missing.
    var routes: [String: String] = [:]
}

/// Creates and starts machines, and delivers their binaries and files.
struct MachineStage {
    let fleet: FleetSituation
    let builder: PlanBuilder
    let network: NetworkSteps

    private var delivery: Delivery { Delivery(fleet: fleet, builder: builder, network: network) }

    /// Leaves out the content of active control plane members, which `APIStage` delivers in turns.
    func plan() throws -> MachineSteps {
        var steps = MachineSteps()
        for machine in fleet.all {
            planCreation(of: machine, &steps)
        }
        for machine in fleet.all {
            try planRoute(of: machine, &steps)
        }
        try planContent(of: fleet.all.filter { !fleet.isActiveMember($0) }, &steps)
        return steps
    }

    func planCreation(of machine: MachineSituation, _ steps: inout MachineSteps) {
        guard machine.needsCreation else { return }
        let definition = machine.definition
        let hostAddress = definition.host.map { "\($0.address)" }
        let created = builder.add(
            Address(.machine, definition.name), .cloud(.createMachine(definition: definition)), after: network.prerequisites,
            reason: Reason("machine", new: hostAddress ?? definition.instanceType))
        steps.prepared[machine] = [created]
    }

    /// Also starts the machine if it is stopped.
    func planRoute(of machine: MachineSituation, _ steps: inout MachineSteps) throws {
        let definition = machine.definition
        let lacksRoute = fleet.input.observation.cloud.routes[definition.podCIDR.description] != definition.name
        if lacksRoute, let other = fleet.input.otherMachine(at: definition.podCIDR, than: definition.name) {
            throw SlipwayError(
                .refused, at: Address(.route, definition.name), doing: "planning",
                cause: "its pod range \(definition.podCIDR) is routed to \(other), which exists and has pods in that range",
                hint: "replace it: \(slipway: "rolling-update cluster \(fleet.name) --machine \(definition.name) --yes")")
        }

        // The route comes first where it can, because kubelet starts at boot and must find its pods reachable. EC2 refuses a route to a
        // stopped instance.
        let startsFirst = machine.needsStart && !fleet.spec.cloud.provider.traits.sharesHost
        if startsFirst {
            planStart(of: machine, &steps)
        }
        if lacksRoute {
            steps.routes[definition.name] = builder.add(
                Address(.route, definition.name), .cloud(.setRoute(podCIDR: definition.podCIDR, machine: definition.name)),
                after: network.prerequisites + steps.prepared[machine], reason: Reason("pod range", new: "\(definition.podCIDR)"))
        }
        if machine.needsStart, !startsFirst {
            planStart(of: machine, &steps)
        }
    }

    private func planStart(of machine: MachineSituation, _ steps: inout MachineSteps) {
        let definition = machine.definition
        let address = Address(.machine, definition.name)
        var before = network.prerequisites
        if let route = steps.routes[definition.name] {
            before.append(route)
        }
        if let old = machine.entry?.instanceType, old != definition.instanceType {
            let resized = builder.add(
                address, .cloud(.resizeMachine(instanceType: definition.instanceType)), after: network.prerequisites,
                reason: Reason("instanceType", old: old, new: definition.instanceType))
            before.append(resized)
        }
        let started = builder.add(address, .cloud(.startMachine), after: before, reason: Reason("status", old: "stopped", new: "running"))
        steps.prepared[machine].append(started)
    }

    func planContent(of machines: [MachineSituation], _ steps: inout MachineSteps) throws {
        let machines = machines.filter { !fleet.changedInPlace.contains($0.definition.name) }
        let digests = fleet.input.content.specDigests(machines.map(\.definition))
        for (machine, digest) in zip(machines, digests) {
            let before = steps.prepared.steps(of: machine, or: network.prerequisites)
            let delivered = try delivery.deliver(to: machine, digest: digest.get(), after: before, prepared: steps.prepared)
            guard let delivered else { continue }
            steps.prepared[machine] = delivered
        }
    }

    /// Stops the control plane services before delivering content. Without a quorum they serve no one, and a restarted etcd wouldn't become
    /// healthy.
    func planContentWhileStopped(of machine: MachineSituation, _ steps: inout MachineSteps) throws {
        let services = machine.facts?.etcdAndDependentsToStop ?? []
        guard !services.isEmpty else { return try planContent(of: [machine], &steps) }

        let before = steps.prepared.steps(of: machine, or: network.prerequisites)
        let address = Address(.service, "\(machine.definition.name)/control-plane")
        let digest = try fleet.input.content.specDigest(machine.definition)
        let after = before + [Step.id(address, .stopServices)]
        guard let delivered = try delivery.deliver(to: machine, digest: digest, after: after, prepared: steps.prepared) else { return }

        // The delivery already waits for this step, which is needed only if something is delivered.
        builder.add(
            address, .machine(.stopServices(services: services)), after: before,
            reason: Reason("services", old: "without a quorum", new: "stopped for new content"))
        steps.prepared[machine] = delivered
    }
}
