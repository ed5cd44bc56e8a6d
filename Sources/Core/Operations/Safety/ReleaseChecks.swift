import ClusterModel
import Planning
import StateStore

/// The checks and backups that every command runs when it installs a new release of Kubernetes or etcd.
struct ReleaseChecks {
    let open: OpenCluster
    let desired: Cluster

    /// Takes a backup. Call it before the release is stored.
    func prepareUpgrade() async throws {
        let backup = try await takeBackup()
        let state = try await open.session.known()
        if state.isBetweenReleases, state.releaseBeforeUpgrade == nil {
            open.context.say("backup \(backup.id) has the cluster as it is now, between two releases")
        } else {
            open.context.say(
                "backup \(backup.id) has everything as it was: \(slipway: "restore cluster \(state.name) --backup \(backup.id)")")
        }
        try await open.note(.upgradeTarget(desired.spec.kubernetesVersion))
    }

    /// Takes a backup before a pin or a mirror moves etcd to another minor release, because its data can't go back.
    func prepareEtcdUpgrade(for planned: Planned) async throws {
        guard planned.plan.steps.contains(where: { $0.action.name == .installBinaries }) else { return }
        guard let upgrade = try EtcdUpgradeRules.minorUpgrade(of: planned.state.showing(desired), seen: planned.seen) else { return }
        let backup = try await takeBackup()
        open.context.say("backup \(backup.id) has the data of etcd \(upgrade.from)")
    }

    /// - Throws: `.refused` if the spec moves etcd to another minor release while `prepareEtcdUpgrade` has no member to back up.
    func refuseEtcdUpgradeWhileStopped(_ state: ClusterState, seen: Observation) async throws {
        let members = Set(state.machines.controlPlane.map(\.name))
        let areAllSilent = members.allSatisfy { seen.hosts[$0]?.facts == nil }
        let isAnyStopped = seen.cloud.machines.contains { $0.status == .stopped && members.contains($0.name) }
        guard state.etcd.isInitialised, areAllSilent, isAnyStopped else { return }

        let applied = try await AppliedSpec.read(for: state, in: open.context.store)
        try EtcdUpgradeRules.checkStopped(state.showing(desired), applied: applied.cluster.spec)
    }

    private func takeBackup() async throws -> BackupSummary {
        var context = open.context
        // The recovery is already done, and another one would wait for this run's lock.
        context.recovery = nil
        return try await BackupCluster(context)(open.session.cluster)
    }

    func finishUpgrade() async throws {
        let state = try await open.session.known()
        guard !state.isBetweenReleases else { return }
        try await open.note(.upgradeTarget(nil))
    }

    /// Returns a refusal while clients use APIs that the release has removed.
    func removedAPIs(_ state: ClusterState, seen: Observation) async throws -> SlipwayError? {
        guard state.etcd.isInitialised, let version = desired.spec.kubernetesVersion else { return nil }
        let located = state.refreshed(by: seen.cloud)
        let running = seen.machines { $0.power == .running }
        let controlPlane = located.machines.values.filter { $0.role == .controlPlane && $0.address != nil && running.contains($0.name) }

        var found: Set<RemovedAPI> = []
        // Each server knows only its own clients. A broken one is no reason to stop, because the upgrade replaces it.
        for machine in controlPlane.sorted(by: { $0.name < $1.name }) {
            do {
                let metrics = try await RunContext.waiting { [open] in
                    try await open.clients.metrics([RemovedAPI.metric], of: machine, state: located)
                }
                found.formUnion(RemovedAPI.inUse(metrics, upTo: version.minor))
            } catch let error as SlipwayError {
                open.context.say("clients of \(machine.name) were not checked for removed APIs: \(error.cause)")
            }
        }

        guard !found.isEmpty else { return nil }
        return SlipwayError(
            .refused, at: Address(.cluster, state.name), doing: "planning the upgrade",
            cause: "clients use APIs that Kubernetes \(version) removed: \(found.sorted().map(\.description).joined(separator: ", "))",
            hint:
                "the audit log (\(slipway: "ssh")) names them; update them and restart the API servers to reset their metrics, or accept the "
                + "risk with --break-clients")
    }
}
