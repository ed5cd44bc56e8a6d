import ClusterModel

/// The steps that bring every machine that stays into service.
struct NodeSteps {
    /// The steps that each machine's admission waits for.
    var prepared: StepsByMachine
    var apiReady: [String]
    /// All work on the control plane so far, which its first replacement waits for.
    var controlPlaneSettled: [String]
    /// The steps that add-ons wait for, because their pods need nodes.
    var readyForAddons: [String]
}

/// Starts each node's services and admits it.
struct NodeStage {
    let fleet: FleetSituation
    let builder: PlanBuilder
    let network: NetworkSteps
    let etcd: EtcdSteps
    let api: APISteps

    func plan(routes: [String: String]) -> NodeSteps {
        var prepared = api.prepared
        var ready = api.ready + api.manifests
        for machine in fleet.all where !fleet.changedInPlace.contains(machine.definition.name) {
            let admitted = admit(machine, route: routes[machine.definition.name], &prepared)
            // Add-ons don't wait for a machine that may never work again.
            if let admitted, !machine.isBroken, !fleet.isSilent(machine) {
                ready.append(admitted)
            }
        }

        var settled = network.prerequisites + etcd.membership + api.ready + api.manifests
        for machine in fleet.controlPlane {
            settled += prepared[machine]
            if let admitted = builder.admission(of: machine.definition.name) {
                settled.append(admitted)
            }
        }
        return NodeSteps(prepared: prepared, apiReady: api.ready, controlPlaneSettled: settled, readyForAddons: ready)
    }

    /// Returns nil if nothing changes on this machine, whatever happens to others.
    private func admit(_ machine: MachineSituation, route: String?, _ prepared: inout StepsByMachine) -> String? {
        let definition = machine.definition
        var before = prepared[machine] + api.ready + api.manifests
        if let route {
            before.append(route)
        }
        startServices(on: machine, after: before, route: route, &prepared)

        let wanted = fleet.input.desiredNode(of: definition)
        let handover = planHandover(to: definition)
        let difference: Reason? =
            if let node = machine.node {
                NodeDifference.first(wanted, node, providerID: machine.entry?.providerID) ?? handover
            } else {
                Reason("node", new: "admitted")
            }
        let hasOtherSteps = !prepared[machine].isEmpty || route != nil
        guard difference != nil || hasOtherSteps else { return nil }
        return builder.add(
            Address(.node, definition.name), .cluster(.admitNode(definition: wanted)), after: before + prepared[machine],
            reason: difference ?? Reason("node", new: "verified again"))
    }

    private func startServices(on machine: MachineSituation, after before: [String], route: String?, _ prepared: inout StepsByMachine) {
        func start(_ services: [NodeService], part: String, after: [String]) {
            let started = builder.start(services, part: part, on: machine, of: fleet, after: after)
            prepared.append(started, to: machine)
        }
        if let runtime = api.runtimes[machine.definition.name] {
            // Start kubelet in parallel with the API servers, because some releases spend their first five seconds searching for Docker.
            // The proxy doesn't wait for kubelet, because after a reboot kubelet waits for the proxy.
            start([.kubelet], part: "kubelet", after: runtime + [route, etcd.formed].compactMap(\.self))
            if fleet.spec.network.runsKubeProxy {
                start([.proxy], part: "proxy", after: before + runtime)
            }
        } else {
            start(fleet.spec.network.nodeServices, part: "node", after: before)
        }
    }

    /// Warns about the volumes that keep waiting for their data.
    /// - Returns: the reason to admit the node again, if it can take over a volume or no longer waits for any.
    private func planHandover(to machine: DesiredMachine) -> Reason? {
        guard let volumes = fleet.input.observation.cluster.waitingVolumes?[machine.name] else { return nil }
        guard !volumes.isEmpty else { return Reason("volumes", old: "waiting", new: "none") }

        for volume in volumes where !volume.isReady {
            builder.warnings.append(fleet.input.state.warning(about: volume, on: machine))
        }
        let ready = volumes.filter(\.isReady).map(\.folder.volume)
        guard !ready.isEmpty else { return nil }
        return Reason("volumes", old: "waiting", new: "\(TerminalText.listed(ready, atMost: 3)) taken over")
    }
}
