import Bootstrap
import ClusterModel

/// Plans a restore. Every control plane machine must be reachable so that it can be stopped: a member that came back later with its old
/// data would form a second cluster.
struct RestoreSteps {
    let fleet: FleetSituation
    let builder: PlanBuilder

    func plan(_ backup: String, on holder: String?) throws {
        guard fleet.mark.isInitialised else {
            throw SlipwayError(
                .refused, at: Address(.etcd, fleet.name), doing: "planning the restore", cause: "the cluster's etcd was never formed",
                hint: "finish creating it first: \(slipway: "update cluster \(fleet.name) --yes", isPreparation: true)")
        }
        try fleet.refuseUnknown()
        defer { builder.sort() }
        let network = try NetworkStage(fleet: fleet, builder: builder).plan()
        guard !fleet.bastions.comesFirst else { return }

        var members = existingControlPlane()
        try refuse(silent: members.filter(isRunningButSilent))
        warnOfMajorityLeftBehind()
        if members.isEmpty, let new = fleet.controlPlane.first(where: \.needsCreation) {
            members = [new]
        }
        guard let target = target(among: members, holder: holder) else {
            throw SlipwayError(.bug, doing: "planning the restore", cause: "there is no machine to restore onto")
        }

        let ready = try prepare(members, network: network)
        let names = members.map(\.definition.name)
        builder.add(
            Address(.etcd, fleet.name), .etcd(.restoreEtcd(backup: backup, machine: target.definition.name, members: names)),
            after: ready, tokens: [.etcdMembership],
            reason: Reason("etcd's data", old: "all that was written since is lost", new: backup))
        if !EtcdBackup.raisesRevisions(fleet.version) {
            stopWatching()
        }
    }

    /// Includes machines that were created but never recorded. Their planned steps adopt them.
    private func existingControlPlane() -> [MachineSituation] {
        let entries = fleet.input.state.machines.values.filter { $0.role == .controlPlane }.sorted { $0.name < $1.name }
        let machines = entries.map { MachineSituation($0.definition, input: fleet.input) }
        return machines.filter { machine in
            guard let record = machine.record else { return false }
            return record.status != .terminated
        }
    }

    private func isRunningButSilent(_ machine: MachineSituation) -> Bool {
        machine.lacksFacts && !machine.needsStart && !machine.needsCreation
    }

    /// Creates or starts the machines, and delivers their content. Returns the steps that the restore waits for.
    private func prepare(_ members: [MachineSituation], network: NetworkSteps) throws -> [String] {
        let hasLeader = ControlPlaneMembers.known(fleet.input.observation) != nil
        let stage = MachineStage(fleet: fleet, builder: builder, network: network)
        var steps = MachineSteps()
        for machine in members {
            stage.planCreation(of: machine, &steps)
            try stage.planRoute(of: machine, &steps)
            if hasLeader {
                try stage.planContent(of: [machine], &steps)
            } else {
                try stage.planContentWhileStopped(of: machine, &steps)
            }
        }

        var ready = network.prerequisites + steps.prepared.steps(of: members)
        // A re-created network has no mark yet. Without it, a rebuilt state would take the restored cluster for a new one.
        if let marked = EtcdStage(fleet: fleet, builder: builder, network: network).planInitialisedMark(after: ready) {
            ready.append(marked)
        }
        return ready
    }

    private func refuse(silent: [MachineSituation]) throws {
        guard let first = silent.first else { return }
        let hosts = silent.compactMap { $0.definition.host?.address }
        let reason = first.unreachable ?? "not checked"
        guard !hosts.isEmpty else {
            throw SlipwayError(
                .unreachable, at: Address(.machine, first.definition.name), doing: "planning the restore",
                cause: "the machine is running but does not answer (\(reason)): it may still be serving the old data",
                hint: "fix it, or stop it in its cloud, and run the same command again to start it; if it never answers, delete it there: "
                    + "Slipway will replace it")
        }

        let restore: ShellCommand = "restore cluster \(fleet.name)"
        let addresses = hosts.sorted().map(\.description).joined(separator: " and ")
        let verb = hosts.count > 1 ? "do" : "does"
        let pronoun = hosts.count > 1 ? "them" : "it"
        throw SlipwayError(
            .unreachable, at: Address(.machine, first.definition.name), doing: "planning the restore",
            cause: "\(addresses) \(verb) not answer (\(reason)), and may still be serving the old data",
            hint: "bring \(pronoun) back, or correct an address that has changed; "
                + "\(HostRemoval(fleet.spec).adviceIfGone(hosts)), then run: \(slipway: "\(restore) -f FILE"); "
                + "without a spec file: \(slipway: "edit cluster \(fleet.name)", isLiteral: true), then: \(slipway: restore)")
    }

    /// Hosts that were given up still have the old members' data, and certificates that clients trust.
    private func warnOfMajorityLeftBehind() {
        let all = fleet.input.state.machines.controlPlane
        let silent = all.filter { fleet.input.hostCondition(of: $0.name)?.responds == false }
        let leftBehind = silent.compactMap { $0.host?.address }
        guard !leftBehind.isEmpty, EtcdQuorum(voters: all.count).isMet(by: leftBehind.count) else { return }

        let addresses = leftBehind.sorted().map(\.description).joined(separator: " and ")
        builder.warnings.append(
            "if \(addresses) come back, they serve the old data as a second cluster "
                + "until an update cleans them; afterwards, make clients distrust them: "
                + "\(slipway: "rotate cluster \(fleet.name) --all")")
    }

    /// Returns the machine to restore onto: the one with the oldest release, even if it has to be started first, because an older etcd
    /// can't join a newer one. Among equals, prefers the one that has the snapshot.
    private func target(among members: [MachineSituation], holder: String?) -> MachineSituation? {
        func release(_ machine: MachineSituation) -> KubernetesVersion { machine.definition.version ?? fleet.version }
        let existing = members.filter { !$0.needsCreation }
        let oldestRelease = existing.map(release).min()
        let oldest = existing.filter { release($0) == oldestRelease }
        let answering = oldest.filter { $0.facts?.binaries != nil }
        let candidates = [answering, oldest].first { !$0.isEmpty } ?? members
        return candidates.first { $0.definition.name == holder } ?? candidates.first
    }

    /// Stops kubelets and proxies, which would ignore the restored data as stale. They are started again with all other inactive services.
    private func stopWatching() {
        for (machine, host) in fleet.input.observation.hosts.sorted(by: { $0.key < $1.key }) {
            let running = [NodeService.proxy, .kubelet].filter { host.facts?.services[$0] == .active }
            guard !running.isEmpty else { continue }
            builder.add(
                Address(.service, "\(machine)/node"), .machine(.stopServices(services: running)),
                after: [Step.id(Address(.etcd, fleet.name), .restoreEtcd)],
                reason: Reason("services", old: "active", new: "started again with the API"))
        }
        builder.warnings.append(
            "pods that watch the API, such as operators, have to be restarted afterwards: etcd of this release cannot tell them that it "
                + "went back")
    }
}
