import ClusterModel
import Planning
import StateStore

/// The checks and backups that every command runs when it installs a new release of Kubernetes or etcd.
extension ClusterSession {
    /// Checks the assets and takes a backup, before the release is stored.
    /// - Parameter plan: the plan that installs the release, or nil if it can't be created yet.
    func prepareUpgrade(to desired: Cluster, for plan: Plan?) async throws {
        if let plan { try await checkAssets(for: plan, towards: desired) }
        let backup = try await takeBackup()
        let state = try await session.known()
        context.say(
            state.isBetweenReleases && state.releaseBeforeUpgrade == nil
                ? "backup \(backup.id) has the cluster as it is now, between two releases"
                : "backup \(backup.id) has everything as it was: \(slipway: "restore cluster \(state.name) --backup \(backup.id)")")
        try await note(.upgradeTarget(desired.spec.kubernetesVersion))
        await memory.recordUpgradePrepared()
    }

    /// Takes a backup before a pin or a mirror moves etcd to another minor release, because its data can't go back.
    func prepareEtcdUpgrade(to desired: Cluster, for plan: Plan) async throws {
        guard plan.steps.contains(where: { $0.action.name == .installBinaries }), await !memory.isUpgradePrepared else { return }
        let state = try await session.known().showing(desired)
        guard let upgrade = try EtcdUpgradeRules.minorUpgrade(of: state, seen: try await lastObservation()) else { return }
        try await checkAssets(for: plan, towards: desired)
        context.say("backup \(try await takeBackup().id) has the data of etcd \(upgrade.from)")
    }

    /// - Throws: `.refused` if the spec moves etcd to another minor release while `prepareEtcdUpgrade` has no member to back up.
    func refuseEtcdUpgradeWhileStopped(to desired: Cluster) async throws {
        let (state, seen) = (try await session.known(), try await lastObservation())
        let members = Set(state.machines.controlPlane.map(\.name))
        guard state.etcd.isInitialised, members.allSatisfy({ seen.hosts[$0]?.facts == nil }),
            seen.cloud.machines.contains(where: { $0.status == .stopped && members.contains($0.name) })
        else { return }
        let applied = try await AppliedSpec.read(for: state, in: context.store)
        try EtcdUpgradeRules.checkStopped(state.showing(desired), applied: applied.cluster.spec)
    }

    private func takeBackup() async throws -> BackupSummary {
        var context = context
        // The recovery is already done, and another one would wait for this run's lock.
        context.recovery = nil
        return try await BackupCluster(context)(session.cluster)
    }

    func finishUpgrade() async throws {
        let state = try await session.known()
        guard !state.isBetweenReleases else { return }
        try await note(.upgradeTarget(nil))
    }

    /// Returns a refusal while clients use APIs that the release has removed, unless the user accepts that.
    func removedAPIs(of desired: Cluster, run: PlanRun) async throws -> SlipwayError? {
        let state = try await session.known()
        guard !run.acceptedRisks.contains(.breakClients), state.etcd.isInitialised, let version = desired.spec.kubernetesVersion else {
            return nil
        }
        let located = state.refreshed(by: try await lastObservation().cloud)
        let controlPlane = located.machines.values.filter { $0.role == .controlPlane && $0.address != nil }
        var found: Set<RemovedAPI> = []
        // Each server knows only its own clients. A broken one is no reason to stop, because the upgrade replaces it.
        for machine in controlPlane.sorted(by: { $0.name < $1.name }) {
            do {
                let metrics = try await RunContext.waiting { try await clients.metrics([RemovedAPI.metric], of: machine, state: located) }
                found.formUnion(RemovedAPI.inUse(metrics, upTo: version.minor))
            } catch let error as SlipwayError {
                context.say("clients of \(machine.name) were not checked for removed APIs: \(error.cause)")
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
