import Addons
import Bootstrap
public import ClusterModel
import Drivers
import Foundation
import PKI
import StateStore

/// Stores the content of secret files and the objects of stored manifests with the cluster's secrets. Content is saved before the stored
/// spec refers to it, and is removed only once no machine needs it to undo a change.
extension OperationContext {
    /// Returns the spec with a version for each secret file and each stored entry of `manifests`. Stores nothing.
    /// - Throws: `.invalidSpec` if a file's content is neither in the spec nor in the secrets.
    public func versioningSecretFiles(in cluster: Cluster) async throws -> Cluster {
        guard !cluster.spec.secretFiles.isEmpty || !cluster.spec.storedManifestVersions.isEmpty else { return cluster }
        let secrets = try await storedSecrets(of: cluster.name)
        let versioned = cluster.versioningSecretFiles(with: secrets)
        try ClusterSecrets.requireContent(of: versioned.spec.secretFiles, in: secrets)
        let stored = try await store.readState(cluster.name)?.desired
        let rendered = try await versioned.renderingManifests(with: secrets, stored: stored, filter: run.secretFilter)
        // A preview stores the spec without its objects.
        if secrets == nil, let entry = rendered.spec.entries.first(where: { $0.isStored && $0.secretContent == nil }) {
            throw entry.missingObjects
        }
        return rendered
    }

    /// Saves the content that the spec carries. A new cluster gets its other secrets in the same write.
    /// - Returns: the secrets, if they changed.
    @discardableResult
    func saveSecretFiles(of cluster: Cluster, in session: any StateSession) async throws -> ClusterSecrets? {
        guard !cluster.spec.secretContents.isEmpty else { return nil }
        let stored = try await session.secretsIfCreated(doing: "saving the secret files").map { try ClusterSecrets(decoding: $0) }
        let base = try stored ?? ClusterSecrets.generate(clusterName: cluster.name, now: run.now())
        let secrets = try base.including(cluster.spec.secretFiles).adding(manifests: cluster.spec.manifestContents)
        guard secrets.files != stored?.files || secrets.manifests != stored?.manifests else { return nil }
        reportIfCreated(try await session.saveSecrets(secrets.encoded()))
        return secrets
    }

    /// Returns the content that the secrets don't have yet, encrypted with their key, for a saved plan. Returns nil if there is none.
    func sealSecretFiles(of cluster: Cluster) async throws -> String? {
        guard !cluster.spec.secretContents.isEmpty else { return nil }
        let stored = try await storedSecrets(of: cluster.name)
        let new = cluster.spec.secretContents.filter { stored?.files[$0.key] == nil && stored?.manifests[$0.key] == nil }
        guard !new.isEmpty else { return nil }
        let (sealed, key) = try await store.seal(new, cluster: cluster.name)
        reportIfCreated(key)
        return Data(sealed).base64EncodedString()
    }

    /// Returns the spec with the content that `sealSecretFiles` encrypted.
    func openSecretFiles(_ sealed: String?, into cluster: Cluster) async throws -> Cluster {
        guard let sealed else { return cluster }
        do {
            let contents = try await store.openSecrets([UInt8](Data(base64Encoded: sealed) ?? Data()), cluster: cluster.name)
            return cluster.attaching(secretContents: contents)
        } catch let error as SlipwayError where error.code == .refused {
            throw SlipwayError(
                .refused, at: Address(.cluster, cluster.name), doing: "applying the plan",
                cause: "its secret files are damaged, or were encrypted with another key",
                hint: "use the key that the plan was created with, or create the plan again")
        }
    }

    private func storedSecrets(of name: String) async throws -> ClusterSecrets? {
        guard let state = try await store.readState(name) else { return nil }
        return try await secretsIfCreated(of: state, doing: "reading the secret files").map { try ClusterSecrets(decoding: $0) }
    }
}

extension OpenCluster {
    func saveSecretFiles(of desired: Cluster) async throws {
        if let secrets = try await context.saveSecretFiles(of: desired, in: session) { await secretsCache.assume(secrets) }
    }

    /// Drops the content that neither the spec nor a machine's last settings refer to. Call it once the stored spec is applied in full.
    func dropUnusedSecretFiles() async throws {
        let state = try await session.known()
        try await dropUnusedManifests(of: state)
        var used = Set(state.desired.spec.secretFiles.compactMap(\.secretVersion))
        guard let known = try await secretsCache.existing(), !used.isSuperset(of: known.files.keys) else { return }
        let seen = try await observe()
        for machine in state.machines.values where machine.isNode {
            guard let facts = seen.hosts[machine.name]?.facts else { return }
            used.formUnion(NodeSettings.secretVersions(in: facts.settings ?? [:]))
        }
        guard !used.isSuperset(of: known.files.keys), let stored = try await session.secrets() else { return }
        let secrets = try ClusterSecrets(decoding: stored).keepingFiles(used)
        try await session.saveSecrets(secrets.encoded())
        await secretsCache.assume(secrets)
    }

    private func dropUnusedManifests(of state: ClusterState) async throws {
        let used = state.desired.spec.storedManifestVersions
        guard let known = try await secretsCache.existing(), !used.isSuperset(of: known.manifests.keys),
            let stored = try await session.secrets()
        else { return }
        let secrets = try ClusterSecrets(decoding: stored).keepingManifests(used)
        try await session.saveSecrets(secrets.encoded())
        await secretsCache.assume(secrets)
    }
}
