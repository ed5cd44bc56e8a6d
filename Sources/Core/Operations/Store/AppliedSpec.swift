import ClusterModel
import StateStore

/// The spec that the cluster runs with. It differs from the stored spec while changes made with `set`, `edit` or `replace` are pending.
///
/// The recovery bundles hold it too, but those of a stopped cluster can't be read, so the store keeps a copy in `ClusterNotes`.
struct AppliedSpec {
    let cluster: Cluster
    /// Whether the command that applied it stopped early, so that some machines may not have it yet.
    let isUnfinished: Bool

    static func read(for state: ClusterState, in store: any StateStore) async throws -> AppliedSpec {
        let notes = try await store.notes(of: state)
        return AppliedSpec(
            cluster: notes.appliedSpec?.withProcedures(of: state) ?? state.desired, isUnfinished: notes.isSpecUnfinished == true)
    }

    /// Stores an amendment in both specs. The stored one comes first, so that a kill in between leaves the change pending.
    static func amend(stored: Cluster, applied: Cluster, in session: any StateSession, store: any StateStore) async throws {
        let state = try await session.known()
        if state.desired != stored { try await session.record(.desired(stored)) }
        try await session.note(.specAmended(applied == stored ? nil : applied), in: store)
    }

    /// Returns a warning if the plan of a narrow command may deliver part of an unfinished update.
    func warning(for plan: Plan) -> Advice? {
        let delivering: Set<Action.Name> = [.ensureNetwork, .createMachine, .installBinaries, .installContent, .admitNode, .applyAddon]
        guard isUnfinished, plan.steps.contains(where: { delivering.contains($0.action.name) }) else { return nil }
        return "the last change of the spec was only partly applied, and whatever this plan sets up gets that change too; "
            + "to review it: \(slipway: "update cluster \(cluster.name)")"
    }
}

extension Cluster {
    /// Returns a copy with the stored spec's update strategies and host logins. They say how to work on machines and change nothing on
    /// them, so they take effect as soon as they are stored.
    fileprivate func withProcedures(of state: ClusterState) -> Cluster {
        let stored = state.desired.spec
        // The lines must stay as they were written. With their defaults filled in, the two specs would never be equal.
        let written: [HostSpec] = (stored.controlPlane.hosts ?? []) + stored.pools.flatMap { $0.hosts ?? [] }
        let listedBefore = spec.listedHosts
        let listed = written.keyed(by: \.address)
        let login = stored.cloud.hosts?.login ?? HostLogin()
        let hasNewLogin = login != spec.cloud.hosts?.login ?? HostLogin()
        let used = Set(state.machines.values.compactMap { $0.host?.address })
        func hosts(_ lines: [HostSpec]?, of pool: String) -> [HostSpec]? {
            guard let lines else { return nil }
            // The state follows a host to its new address as soon as that is stored.
            let addresses = state.machines.values.filter { $0.pool == pool }.sorted { $0.ordinal < $1.ordinal }.map { $0.host?.address }
            let moved: [HostSpec] = addresses.compactMap { $0.flatMap { listedBefore[$0] == nil ? listed[$0] : nil } }
            let kept: [HostSpec] = lines.compactMap { old in
                guard let new = listed[old.address] else {
                    guard moved.isEmpty || used.contains(old.address) else { return nil }
                    return hasNewLogin ? spec.withLoginDefaults(old) : old
                }
                var line = old
                line.login = new.login
                line.name = new.name
                line.hostKey = new.hostKey
                return line
            }
            return kept + moved
        }
        var copy = self
        if hasNewLogin {
            copy.spec.cloud.hosts = spec.cloud.hosts ?? HostsCloudSpec()
            copy.spec.cloud.hosts?.login = login
        }
        copy.spec.controlPlane.update = stored.controlPlane.update
        copy.spec.controlPlane.hosts = hosts(spec.controlPlane.hosts, of: MachineRole.controlPlanePool)
        for (index, pool) in spec.pools.enumerated() {
            copy.spec.pools[index].update = stored.pools.first { $0.name == pool.name }?.update ?? pool.update
            copy.spec.pools[index].hosts = hosts(pool.hosts, of: pool.name)
        }
        return copy
    }
}
