import ClusterModel

/// Changes one machine in place: it is drained, stopped, resized or upgraded, started and admitted again.
struct InPlaceSteps {
    let fleet: FleetSituation
    let builder: PlanBuilder
    let network: NetworkSteps
    let nodes: NodeSteps
    let routes: [String: String]

    /// - Parameter services: The services to stop gracefully before the machine is changed.
    func plan(
        _ change: InPlaceChange, pool: PoolSpec?, stopping services: [NodeService], after: [String], takes: [Token] = [],
        guards: [Guard] = []
    ) throws -> String {
        let design = change.design
        let name = design.name
        let node = Address(.node, name)
        let machine = Address(.machine, name)
        let reason = change.machine.reason
        let isControlPlane = design.role == .controlPlane
        var before = after
        // Binaries are staged on all machines in parallel, and no machine is drained before its own have passed the check.
        if let old = change.machine.entry.version, change.machine.isReached {
            before.append(
                builder.add(
                    Address(.host, name), .machine(.stageBinaries(version: fleet.version)), after: network.prerequisites + network.bastions,
                    reason: Reason("kubernetesVersion", old: "\(old)", new: "\(fleet.version)")))
        }
        if change.machine.method == .drain {
            let options = fleet.input.drain.options(keepingIn: pool)
            before = [builder.add(node, .cluster(.cordonNode), after: before, takes: takes, guards: guards, reason: reason)]
            before = [builder.add(node, .cluster(.drainNode(options: options)), after: before, reason: reason)]
            var services = fleet.stoppable(services, on: change.machine)
            // The machine keeps running, so stop the services that a shutdown would have stopped.
            if change.instanceType == nil {
                if fleet.spec.network.runsKubeProxy { services.append(.proxy) }
                services += [.containerd] + (isControlPlane ? [.etcdBackup, .etcd] : [])
            }
            if !services.isEmpty {
                before = [
                    builder.add(
                        Address(.service, "\(name)/stop"), .machine(.stopServices(services: services)), after: before,
                        // The check before the drain may be minutes old by now.
                        guards: isControlPlane && fleet.control.kept.count > 1 ? [.etcdQuorum] : [],
                        reason: Reason("services", old: "active", new: "inactive"))
                ]
            }
        }
        // The route comes first, because kubelet needs its pods to be reachable.
        let route = [routes[name]].compactMap { $0 }
        if let instanceType = change.instanceType {
            let stopped = builder.add(
                machine, .cloud(.stopMachine), after: before, takes: change.machine.method == .drain ? [] : takes, reason: reason)
            let resized = builder.add(machine, .cloud(.resizeMachine(instanceType: instanceType)), after: [stopped], reason: reason)
            before = [
                builder.add(
                    machine, .cloud(.startMachine), after: [resized] + route, reason: Reason("status", old: "stopped", new: "running"))
            ]
        } else {
            before += route
        }
        let delivered =
            try Delivery(fleet: fleet, builder: builder, network: network).deliver(
                to: MachineSituation(design, input: fleet.input), digest: fleet.input.content.specDigest(design), after: before,
                prepared: nodes.prepared)
            ?? [builder.add(Address(.host, name), .machine(.connect), after: before, reason: Reason("login", new: "verified"))]
        let all = (isControlPlane ? NodeService.controlPlane : []) + fleet.spec.network.nodeServices
        let active = builder.add(
            Address(.service, "\(name)/start"), .machine(.startServices(services: all)), after: delivered,
            reason: Reason("services", old: "inactive", new: "active"))
        let admitted = builder.add(
            node, .cluster(.admitNode(design: fleet.input.content.node(design))), after: [active],
            reason: Reason("node", new: "verified again"))
        return reopen(name, after: [admitted])
    }

    private func reopen(_ name: String, after: [String]) -> String {
        let node = Address(.node, name)
        let open = builder.add(
            node, .cluster(.uncordonNode), after: after, reason: Reason("spec.unschedulable", old: "set", new: "reverted"))
        return builder.add(node, .cluster(.validateNode), after: [open], reason: Reason("node", new: "healthy before others follow"))
    }

    /// Uncordons and validates machines with an interrupted upgrade. The regular steps have already covered their content.
    /// - Returns: The last step of the last control plane machine among them, if there is one.
    func finishInterruptedUpgrades() -> [String] {
        var changed: [String] = []
        for design in fleet.unfinishedUpgrades {
            if design.role == .controlPlane {
                changed = [reopen(design.name, after: changed.isEmpty ? nodes.controlPlaneSettled : changed)]
            } else {
                _ = reopen(design.name, after: nodes.apiReady + [builder.admission(of: design.name)].compactMap(\.self))
            }
        }
        return changed
    }
}
