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
        for swap in fleet.control.swaps {
            let validated = try add(swap.new, after: settled)
            changed = [removal.retire(swap.old, after: [validated])]
        }
        for change in fleet.control.changes {
            changed = [try plan(change, after: settled)]
        }
        return ControlPlaneRollSteps(changed: changed, settled: settled)
    }

    /// Changes a node in place. It first hands over etcd leadership and the API address.
    private func plan(_ change: InPlaceChange, after: [String]) throws -> String {
        let hasOthers = fleet.control.kept.count > 1
        var before = after
        if hasOthers {
            let handedOver = builder.add(
                Address(.etcd, change.machine.entry.name), .etcd(.handOverEtcd), after: before, tokens: [.etcdMembership],
                guards: [.etcdQuorum], reason: change.machine.reason)
            before = [handedOver]
        } else {
            // No worker can be admitted while the only API server is down.
            before += earlyWorkers.compactMap { builder.admission(of: $0) }
        }

        var services: [NodeService] = [.apiserver, .controllerManager, .scheduler, .kubelet]
        // A single node stays registered with the cloud's endpoint, because no other could take over.
        if hasOthers || fleet.spec.cloud.provider.traits.sharesAPIAddress {
            services.insert(.apiAddress, at: 0)
        }
        return try inPlace.plan(change, pool: nil, stopping: services, after: before)
    }

    /// The workers that the plan starts or adds at once. Those of an upgrade, and those that reuse a pod range, come later.
    private var earlyWorkers: [String] {
        let started = fleet.workers.filter(\.needsStart).map(\.definition.name)
        guard !fleet.finishesUpgrade else { return started }

        let usedRanges = Set(fleet.input.state.machines.values.map(\.podCIDR))
        let added = fleet.poolChanges.flatMap(\.added).filter { !usedRanges.contains($0.podCIDR) }
        return started + added.map(\.name)
    }

    /// Plans a new control plane node from creation to validation. Its API server starts once its etcd is a voting member.
    private func add(_ definition: DesiredMachine, after: [String]) throws -> String {
        let name = definition.name
        let host = Address(.host, name)
        let created = builder.add(
            Address(.machine, name), .cloud(.createMachine(definition: definition)), after: after,
            reason: Reason("machine", new: definition.instanceType))
        let route = builder.add(
            Address(.route, name), .cloud(.setRoute(podCIDR: definition.podCIDR, machine: name)), after: [created],
            reason: Reason("pod range", new: "\(definition.podCIDR)"))

        let connected = builder.add(host, .machine(.connect), after: [created], reason: Reason("login", new: "verified"))
        let binaries = builder.add(
            host, .machine(.installBinaries(version: fleet.version)), after: [connected],
            reason: Reason("kubernetesVersion", new: "\(fleet.version)"))
        let digest = try fleet.input.content.specDigest(definition)
        let content = builder.add(
            host, .machine(.installContent(specDigest: digest)), after: [connected], reason: Reason("content", new: digest.abbreviated))
        RecoveryBundleSteps(fleet: fleet, builder: builder).keep(on: name, old: nil, after: [content])

        var beforeJoin = [binaries, content]
        if fleet.routesOpenPorts {
            beforeJoin.append(route)
        }
        let joined = builder.add(
            Address(.etcd, name), .etcd(.joinEtcd), after: beforeJoin, tokens: [.etcdMembership], guards: [.etcdQuorum],
            reason: Reason("etcd member", old: "none", new: "learner, then voter"))
        return putInService(definition, joined: joined, route: route)
    }

    /// Starts a new member's services, then admits and validates its node. Returns the last step.
    private func putInService(_ definition: DesiredMachine, joined: String, route: String) -> String {
        func start(_ services: [NodeService], part: String, after: [String]) -> String {
            builder.add(
                Address(.service, "\(definition.name)/\(part)"), .machine(.startServices(services: services)), after: after,
                reason: Reason("services", new: "active"))
        }
        let api = start([.apiAddress, .apiserver], part: "api", after: [joined])
        let controllers = start([.controllerManager, .scheduler, .etcdBackup], part: "controllers", after: [api])
        let started = start(fleet.spec.network.nodeServices, part: "node", after: [api, route])

        let node = Address(.node, definition.name)
        let admitted = builder.add(
            node, .cluster(.admitNode(definition: fleet.input.desiredNode(of: definition))), after: [started],
            reason: Reason("node", new: "admitted"))
        return builder.add(
            node, .cluster(.validateNode), after: [controllers, admitted],
            reason: Reason("control plane", new: "healthy before \(definition.replaces ?? "another one") goes"))
    }
}
