import ClusterModel

/// Machines that are changed where they are: drained, stopped, given another size or release, started and admitted again.
extension Converge {
    /// Whatever else these need is brought to them after their stop. So is nothing to machines of pools that the spec no longer has.
    static func changedInPlace(_ fleet: Fleet) -> Set<String> {
        Set((fleet.controlPlaneRoster.changes + fleet.rosters.flatMap(\.changes)).map(\.machine.entry.name))
            .union(fleet.rosters.filter { !$0.isInSpec }.flatMap(\.kept).map(\.name))
    }

    /// One after the other, each leaving its leadership and the API's address to the others first.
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
            // The only one stays behind a cloud's endpoint: there is none to lead to in its place.
            if control.kept.count > 1 || input.desired.spec.cloud.provider.traits.sharesAPIAddress { services.insert(.apiAddress, at: 0) }
            controlPlaneChanged = [try plan(change, pool: nil, stopping: services, after: before)]
        }
    }

    mutating func planChanges(_ roster: PoolRoster, after settled: [String]) throws {
        let pool = input.desired.spec.pools.first { $0.name == roster.pool }
        let token = Token.unavailable(pool: roster.pool)
        // A broken machine takes no turn, and nothing waits for it.
        for change in roster.changes where roster.broken.contains(change.machine.entry.name) {
            _ = try plan(change, pool: pool, stopping: [.kubelet], after: settled)
        }
        let changes = roster.changes.filter { !roster.broken.contains($0.machine.entry.name) }
        // A DaemonSet never rolls out while a node is down, so these come before the add-ons.
        let early = changes.prefix(while: \.machine.isDown).count
        // What an earlier run began ends first.
        var canary = validationsOfUnfinishedWorkers(in: roster.pool)
        for (index, change) in changes.enumerated() {
            let validated = try plan(
                change, pool: pool, stopping: [.kubelet], after: settled + canary + (index < early ? [] : addonsUpgraded), takes: [token],
                guards: [.poolAvailable(pool: roster.pool, least: roster.least)])
            builder.amend(validated) { $0.gives = [token] }
            if index == 0, roster.needsCanary { canary = [validated] }
            for addon in addonsUpgraded where index < early { builder.amend(addon) { $0.after.append(validated) } }
        }
    }

    /// - Parameter services: what stops in order before the machine does.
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
        // All machines get their binaries at once, and none is drained before its own have passed the check.
        if let old = change.machine.entry.version, change.machine.isReached {
            before.append(
                builder.add(
                    Address(.host, name), .machine(.stageBinaries(version: version)), after: ground + bastionSteps,
                    reason: Reason("kubernetesVersion", old: "\(old)", new: "\(version)")))
        }
        if change.machine.condition == .alive {
            var options = input.drain.options(pool)
            // Its disk stays.
            options.deletesVolumes = true
            if !isControlPlane, input.drain.skipsPodWait != true { options.awaitsPodsOnReturn = true }
            before = [builder.add(node, .cluster(.cordonNode), after: before, takes: takes, guards: guards, reason: reason)]
            before = [builder.add(node, .cluster(.drainNode(options: options)), after: before, reason: reason)]
            var services = stoppable(services, on: change.machine)
            // These would end with the machine, which keeps running.
            if change.instanceType == nil { services += [.proxy, .containerd] + (isControlPlane ? [.etcdBackup, .etcd] : []) }
            if !services.isEmpty {
                before = [
                    builder.add(
                        Address(.service, "\(name)/stop"), .machine(.stopServices(services: services)), after: before,
                        // The check before the drain is minutes old by now.
                        guards: isControlPlane && control.kept.count > 1 ? [.etcdQuorum] : [],
                        reason: Reason("services", old: "active", new: "inactive"))
                ]
            }
        }
        // The route comes first: kubelet must find its pods reachable.
        let route = [routes[name]].compactMap { $0 }
        if let instanceType = change.instanceType {
            let stopped = builder.add(
                machine, .cloud(.stopMachine), after: before, takes: change.machine.condition == .alive ? [] : takes, reason: reason)
            let resized = builder.add(machine, .cloud(.resizeMachine(instanceType: instanceType)), after: [stopped], reason: reason)
            before = [
                builder.add(
                    machine, .cloud(.startMachine), after: [resized] + route, reason: Reason("status", old: "stopped", new: "running"))
            ]
        } else {
            before += route
        }
        let delivered =
            try deliver(MachineSituation(design, input: input), after: before)
            ?? [builder.add(Address(.host, name), .machine(.connect), after: before, reason: Reason("login", new: "verified"))]
        let all = (isControlPlane ? NodeService.controlPlane : []) + NodeService.node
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

    // MARK: What an earlier run left

    /// Machines that stay, and whose upgrade a run began and did not end.
    var unfinishedUpgrades: [MachineDesign] {
        (controlPlane + workers).filter { $0.entry?.isUpgrading == true && !changedInPlace.contains($0.design.name) }.map(\.design)
    }

    /// The steps that end the upgrades of those workers. Nothing waits for one where nobody can log in.
    /// - Parameter pool: nil for all pools.
    func validationsOfUnfinishedWorkers(in pool: String? = nil) -> [String] {
        unfinishedUpgrades.filter { $0.role == .worker && situations[$0.name]?.unreachable == nil }
            .filter { pool == nil || $0.pool == pool }
            .map { Step.id(Address(.node, $0.name), .validateNode) }
    }

    /// They have got what they lack as any machine does. Only the end of the change is left.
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
