import ClusterModel

/// Removes and replaces control plane machines one at a time, without losing quorum.
extension Converge {
    // MARK: Dead machines

    /// Removes dead members from etcd before any new one joins, because they count against the quorum.
    mutating func planDeadControlPlaneNodes() {
        for machine in control.dead {
            let entry = machine.entry
            guard mark.isInitialised else {
                // The machine was never in use.
                removeMachine(entry, after: prerequisites, reason: machine.reason)
                continue
            }
            var before = [leaveEtcd(entry.name, after: membership + prerequisites, reason: machine.reason)]
            membership = before
            switch machine.method {
            case .drain: before = [stopKubelet(of: machine, after: drain(machine, after: before))]
            case .stop: before = [builder.add(Address(.machine, entry.name), .cloud(.stopMachine), after: before, reason: machine.reason)]
            case .unlist: break
            }
            before = [builder.add(Address(.node, entry.name), .cluster(.deleteNode), after: before, reason: machine.reason)]
            removeMachine(entry, after: before, reason: machine.reason)
        }
    }

    // MARK: Surplus machines

    mutating func planLeavingControlPlane() {
        for machine in control.leaving {
            guard mark.isInitialised else {
                removeMachine(machine.entry, after: prerequisites, reason: machine.reason)
                continue
            }
            controlPlaneChanged = [retireControlPlaneNode(machine, after: controlPlaneSettled)]
        }
    }

    // MARK: Replacements

    /// Replaces machines, putting each new one in service before the old one is removed.
    mutating func planControlPlaneSwaps() throws {
        for swap in control.swaps {
            let serves = try planNewControlPlaneNode(swap.new, after: controlPlaneSettled)
            controlPlaneChanged = [retireControlPlaneNode(swap.old, after: [serves])]
        }
    }

    /// The steps that the next control plane change waits for: the previous change, or else all other control plane work.
    var controlPlaneSettled: [String] {
        guard controlPlaneChanged.isEmpty else { return controlPlaneChanged }
        return prerequisites + membership + apiReady + [manifests].compactMap { $0 }
            + controlPlane.flatMap { machine in
                (prepared[machine.design.name] ?? []) + [lastStep(of: machine.design.name)].compactMap { $0 }
            }
    }

    /// Plans a new control plane node from creation to validation. Its API server starts once its etcd is a voting member.
    private mutating func planNewControlPlaneNode(_ design: DesiredMachine, after: [String]) throws -> String {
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
            host, .machine(.installBinaries(version: version)), after: [connected], reason: Reason("kubernetesVersion", new: "\(version)"))
        let digest = try input.content.specDigest(design)
        let content = builder.add(
            host, .machine(.installContent(specDigest: digest)), after: [connected], reason: Reason("content", new: short(digest)))
        keepRecoveryKit(on: name, old: nil, after: [content])
        let joined = builder.add(
            Address(.etcd, name), .etcd(.joinEtcd), after: [binaries, content], tokens: [.etcdMembership], guards: [.etcdQuorum],
            reason: Reason("etcd member", old: "none", new: "learner, then voter"))
        let active = Reason("services", new: "active")
        let api = builder.add(
            service("api"), .machine(.startServices(services: [.apiAddress, .apiserver])), after: [joined], reason: active)
        let controllers = builder.add(
            service("controllers"), .machine(.startServices(services: [.controllerManager, .scheduler, .etcdBackup])), after: [api],
            reason: active)
        let started = builder.add(
            service("node"), .machine(.startServices(services: input.desired.spec.network.nodeServices)), after: [api, route],
            reason: active)
        let admitted = builder.add(
            node, .cluster(.admitNode(design: input.desiredNode(of: design))), after: [started], reason: Reason("node", new: "admitted"))
        return builder.add(
            node, .cluster(.validateNode), after: [controllers, admitted],
            reason: Reason("control plane", new: "healthy before \(design.replaces ?? "another one") goes"))
    }

    // MARK: One machine

    /// Removes a node from the API endpoint and from etcd, then deletes its machine.
    private mutating func retireControlPlaneNode(_ machine: Retirement, after: [String]) -> String {
        let name = machine.entry.name
        let node = Address(.node, name)
        let reason = machine.reason
        var before = after
        switch machine.method {
        case .drain:
            before = drain(machine, after: before)
            let services = stoppable([.apiAddress, .apiserver, .controllerManager, .scheduler], on: machine)
            if !services.isEmpty {
                before = [
                    builder.add(
                        Address(.service, "\(name)/control-plane"), .machine(.stopServices(services: services)), after: before,
                        guards: [.etcdQuorum], reason: Reason("services", old: "active", new: "others continue"))
                ]
            }
        case .stop, .unlist: break
        }
        // A stopped member still counts, so in a cluster of two the other one would lose its quorum.
        before = [leaveEtcd(name, after: before, reason: reason)]
        switch machine.method {
        case .drain: before = [stopKubelet(of: machine, after: before)]
        case .stop: before = [builder.add(Address(.machine, name), .cloud(.stopMachine), after: before, reason: reason)]
        case .unlist: break
        }
        before = [builder.add(node, .cluster(.deleteNode), after: before, reason: reason)]
        return removeMachine(machine.entry, after: before, reason: reason)
    }

    /// Cordons and drains the machine's node, if it has one.
    private mutating func drain(_ machine: Retirement, after: [String]) -> [String] {
        let node = Address(.node, machine.entry.name)
        guard input.seen.nodes[node.name] != nil else { return after }
        let cordoned = builder.add(node, .cluster(.cordonNode), after: after, reason: machine.reason)
        let options = input.drainOptions(removing: machine.entry, from: nil)
        return [builder.add(node, .cluster(.drainNode(options: options)), after: [cordoned], reason: machine.reason)]
    }

    private mutating func leaveEtcd(_ name: String, after: [String], reason: Reason) -> String {
        builder.add(
            Address(.etcd, name), .etcd(.leaveEtcd), after: after, tokens: [.etcdMembership], guards: [.etcdQuorum], reason: reason)
    }

    /// Deletes the route and then the machine, so that no traffic goes to a deleted machine. Does so even if the route wasn't observed,
    /// because a cloud may keep but hide a route to a lost machine.
    @discardableResult
    mutating func removeMachine(_ entry: MachineEntry, after: [String], reason: Reason) -> String {
        var before = after
        if input.otherMachine(at: entry.podCIDR, than: entry.name) == nil {
            before = [builder.add(Address(.route, entry.name), .cloud(.deleteRoute(podCIDR: entry.podCIDR)), after: before, reason: reason)]
        }
        return builder.add(Address(.machine, entry.name), .cloud(.deleteMachine), after: before, guards: [.ownership], reason: reason)
    }
}
