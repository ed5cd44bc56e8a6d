import Bootstrap
import ClusterModel

extension Converge {
    /// Builds the plan for a restore. Every control plane machine must be reachable so that it can be stopped: a member that came back
    /// later with its old data would form a second cluster.
    mutating func buildRestore(of backup: String, on holder: String?) throws {
        guard mark.isInitialised else {
            throw SlipwayError(
                .refused, at: Address(.etcd, name), doing: "planning the restore", cause: "the cluster's etcd was never formed",
                hint: "finish creating it first: slipway update cluster \(name) --yes")
        }
        try refuseUnknown()
        try planSecrets()
        try planNetwork()
        planBastions()
        guard !bastions.comesFirst else {
            builder.sort()
            return
        }
        // Include machines that were created but never recorded. Their planned steps adopt them.
        var members = input.state.machines.values.filter { $0.role == .controlPlane }.sorted { $0.name < $1.name }
            .map { MachineSituation($0.design, input: input) }.filter { $0.record.map { $0.status != .terminated } ?? false }
        if let silent = members.first(where: { $0.lacksFacts && !$0.needsStart && !$0.needsCreation }) {
            throw SlipwayError(
                .unreachable, at: Address(.machine, silent.design.name), doing: "planning the restore",
                cause:
                    "the machine is running but does not answer (\(silent.unreachable ?? "not checked")): "
                    + "it may still be serving the old data",
                hint: silent.design.host.map {
                    "fix it; if it has another address now, change its line: slipway edit cluster \(name); "
                        + "or switch \($0.address) off for good, and \(input.desired.spec.removalAdvice(forHostOf: silent.design))"
                }
                    ?? "fix it, or stop it in its cloud, and run the same command again to start it; if it never answers, delete it there: "
                    + "Slipway will replace it")
        }
        if members.isEmpty, let new = controlPlane.first(where: \.needsCreation) { members = [new] }
        guard let target = target(among: members, holder: holder) else {
            throw SlipwayError(.bug, doing: "planning the restore", cause: "there is no machine to restore onto")
        }
        let hasLeader = ControlPlaneMembers.known(input.observation) != nil
        for machine in members {
            try planMachine(machine)
            try planRoute(machine)
            if hasLeader { try planContent([machine]) } else { try planContentWhileStopped(machine) }
        }
        var ready = members.flatMap { prepared[$0.design.name] ?? [] }
        // A re-created network has no mark yet. Without it, a rebuilt state would take the restored cluster for a new one.
        if let marked = planInitialisedMark(after: prerequisites + ready) { ready.append(marked) }
        builder.add(
            Address(.etcd, name),
            .etcd(.restoreEtcd(backup: backup, machine: target.design.name, members: members.map(\.design.name))),
            after: prerequisites + ready,
            tokens: [.etcdMembership], reason: Reason("etcd's data", old: "all that was written since is lost", new: backup))
        if !EtcdBackup.raisesRevisions(version) { stopWatching() }
        builder.sort()
    }

    /// Returns the machine to restore onto: the one with the oldest release, even if it has to be started first, because an older etcd
    /// can't join a newer one. Among equals, prefers the one that has the snapshot.
    private func target(among members: [MachineSituation], holder: String?) -> MachineSituation? {
        func release(_ machine: MachineSituation) -> KubernetesVersion { machine.design.version ?? version }
        let lowest = members.filter { !$0.needsCreation }.map(release).min()
        let oldest = members.filter { !$0.needsCreation && release($0) == lowest }
        let answering = oldest.filter { $0.facts?.binaries != nil }
        let candidates = [answering, oldest].first { !$0.isEmpty } ?? members
        return candidates.first { $0.design.name == holder } ?? candidates.first
    }

    /// Stops the etcd members and delivers what they need to accept each other's certificates. Unreachable members are left for later.
    mutating func buildOfflineRenewal() throws {
        for machine in controlPlane where machine.facts != nil { try planContentWhileStopped(machine) }
        builder.sort()
    }

    /// Stops the control plane services before delivering content. Without a quorum they serve no one, and a restarted etcd wouldn't become
    /// healthy.
    private mutating func planContentWhileStopped(_ machine: MachineSituation) throws {
        let name = machine.design.name
        let services = [NodeService.apiserver, .controllerManager, .scheduler, .etcd].filter {
            machine.facts?.services[$0].map { $0 != "inactive" } ?? false
        }
        guard !services.isEmpty else { return try planContent([machine]) }
        let before = prepared[name] ?? prerequisites
        let address = Address(.service, "\(name)/control-plane")
        let digest = try input.content.specDigest(machine.design)
        guard let delivered = try deliver(machine, digest: digest, after: before + [Step.id(address, .stopServices)]) else { return }
        builder.add(
            address, .machine(.stopServices(services: services)), after: before,
            reason: Reason("services", old: "without a quorum", new: "stopped for new content"))
        prepared[name] = delivered
    }

    /// Stops kubelets and proxies, which would ignore the restored data as stale. They are started again with all other inactive services.
    private mutating func stopWatching() {
        for (machine, host) in input.observation.hosts.sorted(by: { $0.key < $1.key }) {
            let running = [NodeService.proxy, .kubelet].filter { host.facts?.services[$0] == "active" }
            guard !running.isEmpty else { continue }
            builder.add(
                Address(.service, "\(machine)/node"), .machine(.stopServices(services: running)),
                after: [Step.id(Address(.etcd, name), .restoreEtcd)],
                reason: Reason("services", old: "active", new: "started again with the API"))
        }
        warnings.append(
            "pods that watch the API, such as operators, have to be restarted afterwards: etcd of this release cannot tell them that it "
                + "went back")
    }
}
