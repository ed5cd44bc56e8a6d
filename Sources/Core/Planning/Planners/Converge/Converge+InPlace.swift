import ClusterModel

/// In-place changes, in which a machine is drained, stopped, resized or upgraded, started and admitted again.
extension Converge {
    /// Returns the machines that regular delivery skips: those changed in place, which get their content after they stop, and those of
    /// pools that are no longer in the spec.
    static func changedInPlace(_ fleet: Fleet) -> Set<String> {
        Set((fleet.controlPlaneChanges.changes + fleet.poolChanges.flatMap(\.changes)).map(\.machine.entry.name))
            .union(fleet.poolChanges.filter { !$0.isInSpec }.flatMap(\.kept).map(\.name))
    }

    /// Changes control plane nodes one at a time. Each first hands over etcd leadership and the API address.
    mutating func planControlPlaneChanges() throws {
        for change in control.changes {
            var before = controlPlaneSettled
            if control.kept.count > 1 {
                before = [
                    builder.add(
                        Address(.etcd, change.machine.entry.name), .etcd(.handOverEtcd), after: before, tokens: [.etcdMembership],
                        guards: [.etcdQuorum], reason: change.machine.reason)
                ]
            }
            var services: [NodeService] = [.apiserver, .controllerManager, .scheduler, .kubelet]
            // A single node stays registered with the cloud's endpoint, because no other could take over.
            if control.kept.count > 1 || input.desired.spec.cloud.provider.traits.sharesAPIAddress { services.insert(.apiAddress, at: 0) }
            controlPlaneChanged = [try plan(change, pool: nil, stopping: services, after: before)]
        }
    }

    mutating func planChanges(_ changeSet: PoolChanges, after settled: [String]) throws {
        let pool = input.desired.spec.pools.first { $0.name == changeSet.pool }
        let token = Token.unavailable(pool: changeSet.pool)
        // A broken machine doesn't use the budget, and no step waits for it.
        for change in changeSet.changes where changeSet.broken.contains(change.machine.entry.name) {
            _ = try plan(change, pool: pool, stopping: [.kubelet], after: settled)
        }
        let changes = changeSet.changes.filter { !changeSet.broken.contains($0.machine.entry.name) }
        // A DaemonSet can't roll out while a node is down, so those nodes come before the add-ons.
        let early = changes.prefix(while: \.machine.condition.isRemovedFirst).count
        // Finish an earlier run's changes first.
        var canary = validationsOfUnfinishedWorkers(in: changeSet.pool)
        for (index, change) in changes.enumerated() {
            let validated = try plan(
                change, pool: pool, stopping: [.kubelet], after: settled + canary + (index < early ? [] : addonsUpgraded), takes: [token],
                guards: [.poolAvailable(pool: changeSet.pool, least: changeSet.least)])
            builder.amend(validated) { $0.gives = [token] }
            if index == 0, changeSet.needsCanary { canary = [validated] }
            for addon in addonsUpgraded where index < early { builder.amend(addon) { $0.after.append(validated) } }
        }
    }

    /// - Parameter services: The services to stop gracefully before the machine is changed.
    private mutating func plan(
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
                    Address(.host, name), .machine(.stageBinaries(version: version)), after: prerequisites + bastionSteps,
                    reason: Reason("kubernetesVersion", old: "\(old)", new: "\(version)")))
        }
        if change.machine.method == .drain {
            let options = input.drain.options(keepingIn: pool)
            before = [builder.add(node, .cluster(.cordonNode), after: before, takes: takes, guards: guards, reason: reason)]
            before = [builder.add(node, .cluster(.drainNode(options: options)), after: before, reason: reason)]
            var services = stoppable(services, on: change.machine)
            // The machine keeps running, so stop the services that a shutdown would have stopped.
            if change.instanceType == nil {
                if input.desired.spec.network.runsKubeProxy { services.append(.proxy) }
                services += [.containerd] + (isControlPlane ? [.etcdBackup, .etcd] : [])
            }
            if !services.isEmpty {
                before = [
                    builder.add(
                        Address(.service, "\(name)/stop"), .machine(.stopServices(services: services)), after: before,
                        // The check before the drain may be minutes old by now.
                        guards: isControlPlane && control.kept.count > 1 ? [.etcdQuorum] : [],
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
            try deliver(MachineSituation(design, input: input), digest: input.content.specDigest(design), after: before)
            ?? [builder.add(Address(.host, name), .machine(.connect), after: before, reason: Reason("login", new: "verified"))]
        let all = (isControlPlane ? NodeService.controlPlane : []) + input.desired.spec.network.nodeServices
        let active = builder.add(
            Address(.service, "\(name)/start"), .machine(.startServices(services: all)), after: delivered,
            reason: Reason("services", old: "inactive", new: "active"))
        let admitted = builder.add(
            node, .cluster(.admitNode(design: input.content.node(design))), after: [active], reason: Reason("node", new: "verified again"))
        return reopen(name, after: [admitted])
    }

    private mutating func reopen(_ name: String, after: [String]) -> String {
        let node = Address(.node, name)
        let open = builder.add(
            node, .cluster(.uncordonNode), after: after, reason: Reason("spec.unschedulable", old: "set", new: "reverted"))
        return builder.add(node, .cluster(.validateNode), after: [open], reason: Reason("node", new: "healthy before others follow"))
    }

    // MARK: Interrupted runs

    /// The remaining machines whose upgrade an earlier run started and didn't finish.
    var unfinishedUpgrades: [DesiredMachine] {
        all.filter { $0.entry?.isUpgrading == true && !changedInPlace.contains($0.design.name) }.map(\.design)
    }

    /// Returns the steps that finish the interrupted upgrades of workers. Omits unreachable workers, so that no step waits for them.
    /// - Parameter pool: The pool, or nil for all pools.
    func validationsOfUnfinishedWorkers(in pool: String? = nil) -> [String] {
        unfinishedUpgrades.filter { $0.role == .worker && situations[$0.name]?.unreachable == nil }
            .filter { pool == nil || $0.pool == pool }
            .map { Step.id(Address(.node, $0.name), .validateNode) }
    }

    /// Uncordons and validates machines with an interrupted upgrade. The regular steps have already covered their content.
    mutating func planUnfinishedUpgrades() {
        for design in unfinishedUpgrades {
            if design.role == .controlPlane {
                controlPlaneChanged = [reopen(design.name, after: controlPlaneSettled)]
            } else {
                _ = reopen(design.name, after: apiReady + [lastStep(of: design.name)].compactMap { $0 })
            }
        }
    }
}
