import ClusterModel

struct ControlPlaneRollSteps {
    /// The last step of the last control plane machine that is changed. Empty if none is.
    var changed: [String]
    /// The steps after which nothing happens to the control plane.
    var settled: [String]
}

/// Removes, replaces and changes control plane machines one at a time.
struct ControlPlaneRollStage {
    let fleet: FleetSituation
    let builder: PlanBuilder
    let network: NetworkSteps
    let nodes: NodeSteps
    let inPlace: InPlaceSteps

    func plan() throws -> ControlPlaneRollSteps {
        let removal = ControlPlaneRemoval(fleet: fleet, builder: builder)
        var changed = inPlace.finishInterruptedUpgrades()
        var settled: [String] { changed.isEmpty ? nodes.controlPlaneSettled : changed }
        for machine in fleet.control.leaving {
            if fleet.mark.isInitialised {
                changed = [removal.retire(machine, after: settled)]
            } else {
                builder.removeMachine(machine.entry, of: fleet, after: network.prerequisites, reason: machine.reason)
            }
        }
        // Each new machine is in service before the old one is removed.
        for swap in fleet.control.swaps { changed = [removal.retire(swap.old, after: [try add(swap.new, after: settled)])] }
        for change in fleet.control.changes { changed = [try plan(change, after: settled)] }
        return ControlPlaneRollSteps(changed: changed, settled: settled)
    }

    /// Changes a node in place. It first hands over etcd leadership and the API address.
    private func plan(_ change: InPlaceChange, after: [String]) throws -> String {
        let hasOthers = fleet.control.kept.count > 1
        var before = after
        if hasOthers {
            before = [
                builder.add(
                    Address(.etcd, change.machine.entry.name), .etcd(.handOverEtcd), after: before, tokens: [.etcdMembership],
                    guards: [.etcdQuorum], reason: change.machine.reason)
            ]
        } else {
            // No worker can be admitted while the only API server is down.
            before += earlyWorkers.compactMap { builder.admission(of: $0) }
        }
        var services: [NodeService] = [.apiserver, .controllerManager, .scheduler, .kubelet]
        // A single node stays registered with the cloud's endpoint, because no other could take over.
        if hasOthers || fleet.spec.cloud.provider.traits.sharesAPIAddress { services.insert(.apiAddress, at: 0) }
        return try inPlace.plan(change, pool: nil, stopping: services, after: before)
    }

    /// The workers that the plan starts or adds at once. Those of an upgrade, and those that reuse a pod range, come later.
    private var earlyWorkers: [String] {
        let usedRanges = Set(fleet.input.state.machines.values.map(\.podCIDR))
        let added = fleet.finishesUpgrade ? [] : fleet.poolChanges.flatMap(\.added).filter { !usedRanges.contains($0.podCIDR) }
        return fleet.workers.filter(\.needsStart).map(\.design.name) + added.map(\.name)
    }

    /// Plans a new control plane node from creation to validation. Its API server starts once its etcd is a voting member.
    private func add(_ design: DesiredMachine, after: [String]) throws -> String {
        let name = design.name
        let host = Address(.host, name)
        let node = Address(.node, name)
        func service(_ part: String) -> Address { Address(.service, "\(name)/\(part)") }
        let created = builder.add(
            Address(.machine, name), .cloud(.createMachine(design: design)), after: after,
            reason: Reason("machine", new: design.instanceType))
        let route = builder.add(
            Address(.route, name), .cloud(.setRoute(podCIDR: design.podCIDR, machine: name)), after: [created],
            reason: Reason("pod range", new: "\(design.podCIDR)"))
        let connected = builder.add(host, .machine(.connect), after: [created], reason: Reason("login", new: "verified"))
        let binaries = builder.add(
            host, .machine(.installBinaries(version: fleet.version)), after: [connected],
            reason: Reason("kubernetesVersion", new: "\(fleet.version)"))
        let digest = try fleet.input.content.specDigest(design)
        let content = builder.add(
            host, .machine(.installContent(specDigest: digest)), after: [connected], reason: Reason("content", new: digest.abbreviated))
        RecoveryBundleSteps(fleet: fleet, builder: builder).keep(on: name, old: nil, after: [content])
        let joined = builder.add(
            Address(.etcd, name), .etcd(.joinEtcd), after: [binaries, content] + (fleet.routesOpenPorts ? [route] : []),
            tokens: [.etcdMembership], guards: [.etcdQuorum],
            reason: Reason("etcd member", old: "none", new: "learner, then voter"))
        let active = Reason("services", new: "active")
        let api = builder.add(
            service("api"), .machine(.startServices(services: [.apiAddress, .apiserver])), after: [joined], reason: active)
        let controllers = builder.add(
            service("controllers"), .machine(.startServices(services: [.controllerManager, .scheduler, .etcdBackup])), after: [api],
            reason: active)
        let started = builder.add(
            service("node"), .machine(.startServices(services: fleet.spec.network.nodeServices)), after: [api, route],
            reason: active)
        let admitted = builder.add(
            node, .cluster(.admitNode(design: fleet.input.desiredNode(of: design))), after: [started],
            reason: Reason("node", new: "admitted"))
        return builder.add(
            node, .cluster(.validateNode), after: [controllers, admitted],
            reason: Reason("control plane", new: "healthy before \(design.replaces ?? "another one") goes"))
    }
}
