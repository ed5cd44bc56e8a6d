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
        var before = after
        if let staged = stageBinaries(for: change) {
            before.append(staged)
        }

        let isDrained = change.machine.method == .drain
        if isDrained {
            let drained = drain(change, pool: pool, after: before, takes: takes, guards: guards)
            let stopped = stopServices(services, for: change, after: drained)
            before = [stopped ?? drained]
        }

        // The route comes first, because kubelet needs its pods to be reachable.
        let route = routes[change.definition.name]
        if let instanceType = change.instanceType {
            before = [resize(change, to: instanceType, after: before, takes: isDrained ? [] : takes, route: route)]
        } else if let route {
            before.append(route)
        }

        let delivered = try deliver(to: change.definition, after: before)
        return returnToService(change.definition, after: delivered)
    }

    /// Binaries are staged on all machines in parallel, and no machine is drained before its own have passed the check.
    private func stageBinaries(for change: InPlaceChange) -> String? {
        guard let old = change.machine.entry.version, change.machine.isReached else { return nil }
        return builder.add(
            Address(.host, change.definition.name), .machine(.stageBinaries(version: fleet.version)),
            after: network.prerequisites + network.bastions,
            reason: Reason("kubernetesVersion", old: "\(old)", new: "\(fleet.version)"))
    }

    private func drain(_ change: InPlaceChange, pool: PoolSpec?, after: [String], takes: [Token], guards: [Guard]) -> String {
        let node = Address(.node, change.definition.name)
        let reason = change.machine.reason
        let options = fleet.input.consents.options(keepingIn: pool)
        let cordoned = builder.add(node, .cluster(.cordonNode), after: after, takes: takes, guards: guards, reason: reason)
        return builder.add(node, .cluster(.drainNode(options: options)), after: [cordoned], reason: reason)
    }

    /// Returns nil if no service can be stopped.
    private func stopServices(_ requested: [NodeService], for change: InPlaceChange, after drained: String) -> String? {
        let definition = change.definition
        let isControlPlane = definition.role == .controlPlane
        var services = fleet.stoppable(requested, on: change.machine)
        // The machine keeps running, so stop the services that a shutdown would have stopped.
        if change.instanceType == nil {
            if fleet.spec.network.runsKubeProxy {
                services.append(.proxy)
            }
            services.append(.containerd)
            if isControlPlane {
                services += [.etcdBackup, .etcd]
            }
        }
        guard !services.isEmpty else { return nil }

        // The check before the drain may be minutes old by now.
        let checksQuorum = isControlPlane && fleet.control.kept.count > 1
        return builder.add(
            Address(.service, "\(definition.name)/stop"), .machine(.stopServices(services: services)), after: [drained],
            guards: checksQuorum ? [.etcdQuorum] : [], reason: Reason("services", old: "active", new: "inactive"))
    }

    /// Stops the machine, changes its type and starts it again. Returns the last step.
    private func resize(_ change: InPlaceChange, to instanceType: String, after: [String], takes: [Token], route: String?) -> String {
        let machine = Address(.machine, change.definition.name)
        let reason = change.machine.reason
        let stopped = builder.add(machine, .cloud(.stopMachine), after: after, takes: takes, reason: reason)
        let resized = builder.add(machine, .cloud(.resizeMachine(instanceType: instanceType)), after: [stopped], reason: reason)
        return builder.add(
            machine, .cloud(.startMachine), after: [resized, route], reason: Reason("status", old: "stopped", new: "running"))
    }

    /// Delivers what differs, or only verifies the login if nothing does.
    private func deliver(to definition: DesiredMachine, after: [String]) throws -> [String] {
        let delivery = Delivery(fleet: fleet, builder: builder, network: network)
        let machine = MachineSituation(definition, input: fleet.input)
        let digest = try fleet.input.content.specDigest(definition)
        if let delivered = try delivery.deliver(to: machine, digest: digest, after: after, prepared: nodes.prepared) {
            return delivered
        }
        return [builder.add(Address(.host, definition.name), .machine(.connect), after: after, reason: Reason("login", new: "verified"))]
    }

    /// Starts all services, then admits, uncordons and validates the node. Returns the last step.
    private func returnToService(_ definition: DesiredMachine, after: [String]) -> String {
        let name = definition.name
        let controlPlaneServices = definition.role == .controlPlane ? NodeService.controlPlane : []
        let services = controlPlaneServices + fleet.spec.network.nodeServices
        let active = builder.add(
            Address(.service, "\(name)/start"), .machine(.startServices(services: services)), after: after,
            reason: Reason("services", old: "inactive", new: "active"))
        let admitted = builder.add(
            Address(.node, name), .cluster(.admitNode(definition: fleet.input.content.node(definition))), after: [active],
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
        for definition in fleet.unfinishedUpgrades {
            if definition.role == .controlPlane {
                let before = changed.isEmpty ? nodes.controlPlaneSettled : changed
                changed = [reopen(definition.name, after: before)]
            } else {
                var before = nodes.apiReady
                if let admitted = builder.admission(of: definition.name) {
                    before.append(admitted)
                }
                _ = reopen(definition.name, after: before)
            }
        }
        return changed
    }
}
