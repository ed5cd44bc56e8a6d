import ClusterModel
import Drivers
import Foundation
import PKI
import SpecFormat
import StateStore

/// Restores a backup as a copy: a new cluster with another name, while the original may keep running.
extension RestoreCluster {
    /// A backup of another cluster, with that cluster's secrets.
    struct Original: Sendable {
        var record: BackupRecord
        var backupStore: BackupStore
        var secrets: ClusterSecrets
        /// The Helm releases that the original has let go, and that may still have Slipway's labels in the backup.
        var unmanagedReleases: [String]?
    }

    func original(_ source: String, _ wanted: String?) async throws -> Original {
        let backupStore = BackupStore(source, in: context.store)
        // Without --backup, the name means the cluster that has it now, not an earlier one.
        let state = try? await context.store.readState(source)
        let isPreviewed = try await context.isOnlyPreviewed(state)
        let uid = wanted != nil || isPreviewed ? nil : state?.uid
        let records = try await backupStore.records(uid: uid)
        guard let record = records.chosen(wanted), let sealed = try await backupStore.secrets(of: record)
        else {
            var error = missing(wanted, of: source, known: records.map(\.id))
            // The machines' own copies stay with their cluster.
            if records.isEmpty { error.hint = "create one in the store first: \(slipway: "backup cluster \(source)")" }
            throw error
        }
        let secrets = try ClusterSecrets(decoding: try await context.store.openSecrets(sealed, cluster: source))
        let unmanaged = state?.uid == record.cluster.uid ? state?.allUnmanagedReleases.nilIfEmpty : nil
        return Original(record: record, backupStore: backupStore, secrets: secrets, unmanagedReleases: unmanaged)
    }

    /// Returns the source backup of a copy whose restore is unfinished, so that it can resume without naming the source again. Returns nil
    /// for any other cluster.
    func begunOriginal(of name: String, _ wanted: String?) async throws -> Original? {
        // A lost state is handled later.
        guard let entry = try? await context.store.readState(name)?.restoring, let source = entry.from,
            [nil, entry.backup].contains(wanted)
        else { return nil }
        // The backup is no longer needed once etcd serves its data.
        guard !entry.isInPlace else { return try? await original(source, entry.backup) }
        return try await original(source, entry.backup)
    }

    /// Creates the copy's state from the backup's spec, with new secrets. The original's encryption keys are kept only for reading.
    func begin(_ name: String, as original: Original, spec: Cluster?, yes: Bool) async throws {
        var desired = try spec.map { try Self.copySpec($0, of: original.record.desired) } ?? original.record.desired
        desired.metadata.name = name
        if desired.spec.cloud.hosts?.firewall == nil { desired.spec.cloud.hosts?.firewall = true }
        desired = desired.versioningSecretFiles(with: original.secrets)
        desired = try await desired.renderingManifests(
            with: original.secrets, stored: original.record.desired, filter: context.run.secretFilter)
        // Two clusters cannot share a DNS name, so the original keeps it.
        if let dnsName = desired.spec.cloud.settings.dnsName, dnsName == original.record.desired.spec.cloud.settings.dnsName {
            desired.spec.cloud = desired.spec.cloud.withoutCustomAPIName
            context.say("\(dnsName) still points to \(original.record.cluster.name): the copy's API has no name yet")
        }
        if let range = desired.spec.cloud.hosts?.loadBalancerAddresses,
            range == original.record.desired.spec.cloud.hosts?.loadBalancerAddresses
        {
            context.say("the copy hands out \(range) too: \(original.record.cluster.name) must not run on the same LAN")
        }
        try OpenToWorld.check(desired, stored: original.record.desired, allowed: false)
        _ = try SpecValidation.check(desired, since: original.record.desired)
        guard yes else {
            throw creationPreviewError(name, "a copy of \(original.record.cluster.name) would be created from", original.record)
        }
        if desired.spec.cloud.provider.traits.usesExistingHosts { try await checkHosts(of: desired, isOwnSpec: spec != nil) }
        let secrets = try original.secrets.forCopy(named: name, now: context.run.now(), keepsTokens: desired.spec.hasNonExpiringTokens)
            .including(desired.spec.secretFiles).adding(manifests: desired.spec.manifestContents)
        var state = ClusterState(lineage: UUID().uuidString.lowercased(), uid: context.run.randomHex(8), desired: desired)
        state.unmanagedReleases = original.unmanagedReleases
        state.restoring = RestoreRecord(
            id: RestoreRecord.newID(context.run), backup: original.record.id, from: original.record.cluster.name)
        try await begin(state, secrets: secrets.encoded(), imagesOf: original.record.cluster.name)
        context.say("began cluster \(name) from backup \(original.record.id) of \(original.record.cluster.name)")
    }

    /// - Throws: `.invalidSpec` if the spec differs from the original's in a field that the backup's objects depend on.
    private static func copySpec(_ spec: Cluster, of original: Cluster) throws -> Cluster {
        let copy = try spec.merged(with: original)
        func fixed(_ spec: ClusterSpec) -> [(field: String, value: String)] {
            [
                ("cloud.provider", spec.cloud.provider.rawValue), ("kubernetesVersion", spec.kubernetesVersion?.description ?? ""),
                ("network.podCIDR", "\(spec.network.podCIDR)"), ("network.serviceCIDR", "\(spec.network.serviceCIDR)"),
                ("network.provider", (spec.network.provider ?? .bridge).rawValue), ("network.kubeProxy", "\(spec.network.runsKubeProxy)"),
            ]
        }
        guard let (old, new) = zip(fixed(original.spec), fixed(copy.spec)).first(where: { $0.value != $1.value }) else { return copy }
        throw SlipwayError(
            .invalidSpec, at: Address(.cluster, spec.name), doing: "planning the restore",
            cause: "spec.\(old.field) is \(new.value), but the backup has \(old.value)", hint: "set it to \(old.value)")
    }

    /// Checks the hosts before anything is stored, as `create` does.
    private func checkHosts(of copy: Cluster, isOwnSpec: Bool) async throws {
        do {
            try await context.infrastructure(copy.spec.place).cloud.preflight(copy)
        } catch var error as SlipwayError where !isOwnSpec {
            error.hint = "to put the copy on other hosts, list them in a spec file, and add -f FILE"
            throw error
        }
    }

    /// - Throws: `.exists` if the cluster is not a copy of the original, because it couldn't decrypt the data.
    func open(_ original: Original, for name: String) async throws -> LocatedBackup {
        let own = try await context.store.readSecrets(name).map { try ClusterSecrets(decoding: $0) }
        guard let own, own.reads(dataOf: original.secrets) else {
            throw SlipwayError(
                .exists, at: Address(.cluster, name), doing: "planning the restore",
                cause: "the cluster exists and is not a copy of \(original.record.cluster.name)", hint: "choose another name for the copy")
        }
        return try await open(original.record, on: original.backupStore, key: BackupKey(original.secrets))
    }
}

extension OpenCluster {
    /// Finishes a restore once the cluster matches its spec, and removes traces of earlier keys that the backup brought back.
    func finishRestore() async throws {
        let state = try await session.known()
        guard let entry = state.restoring else { return }
        let access = try await clusterAccess(state)
        if try await secretsCache.secrets().generation > 0 || entry.from != nil { try await access.forgetPublishedAuthorities() }
        // After this, the original's key can no longer decrypt the copy's Secrets.
        if entry.from != nil { try await access.rewriteSecrets() }
        try await session.record(.restoring(nil))
    }
}
