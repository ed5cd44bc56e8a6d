public import ClusterModel
import HostFiles

extension FileStateStore {
    public func sealedSecrets(_ cluster: String) async throws -> [UInt8]? {
        let folder = try folder(cluster)
        return try await BlockingWork.run { try files.read(folder.secrets) }
    }

    public func spareSecrets(_ cluster: String) async throws -> [UInt8]? {
        let folder = try folder(cluster)
        return try await BlockingWork.run { try files.read(folder.secretsCopy) }
    }

    public func seal(_ values: [String: Secret], cluster: String) async throws -> (sealed: [UInt8], key: KeyInfo) {
        let folder = try folder(cluster)
        return try await BlockingWork.run {
            let seal = try self.seal(for: cluster, in: folder)
            return (try SecretsDocument(sealing: values, lineage: SecretsDocument.noLineage, with: seal).bytes(), seal.use)
        }
    }

    public func resealSecrets(_ sealed: [UInt8], cluster: String) async throws -> (sealed: [UInt8], key: KeyInfo) {
        try await BlockingWork.run { try key.reseal(sealed, cluster: cluster, files) }
    }

    public func openSecrets(_ sealed: [UInt8], cluster: String) async throws -> [String: Secret] {
        try await BlockingWork.run { try key.open(try SecretsDocument(sealed, cluster: cluster), cluster: cluster, files) }
    }

    /// Reads and decrypts the secrets, checking them against the state's `lineage` if it is known. Blocks.
    func secrets(in folder: ClusterFolder, cluster: String, lineage: String?) throws -> [String: Secret]? {
        guard let bytes = try files.read(folder.secrets) else { return nil }
        do {
            let document = try SecretsDocument(bytes, cluster: cluster)
            if let lineage { try document.check(lineage: lineage, cluster: cluster) }
            return try key.open(document, cluster: cluster, files)
        } catch var error as SlipwayError where SecretsDocument.isDamage(error) {
            if let copy = goodCopy(in: folder, cluster: cluster, lineage: lineage) {
                error.hint = "copy \(copy) over \(folder.secrets): it is intact, and from the same save or the previous one"
            }
            throw error
        }
    }

    /// Returns the key that seals this cluster's secrets. A key is created only if no cluster in the store needs an existing one, because a
    /// replacement for a lost key would conflict with it once that is restored. Blocks.
    func seal(for cluster: String, in folder: ClusterFolder) throws -> SecretsKey.Seal {
        let own = try files.read(folder.secrets).map { try SecretsDocument($0, cluster: cluster) }
        return try key.seal(replacing: own, cluster: cluster, neededElsewhere: { try anyKeyID() }, files)
    }

    /// Saves the secrets and then a copy, because disk damage rarely hits both. Blocks.
    func save(_ document: SecretsDocument, in folder: ClusterFolder) throws {
        let bytes = try document.bytes()
        try files.replace(folder.secrets, bytes)
        try files.createFolder(folder.backups)
        try files.replace(folder.secretsCopy, bytes)
    }

    private func goodCopy(in folder: ClusterFolder, cluster: String, lineage: String?) -> String? {
        guard let bytes = try? files.read(folder.secretsCopy), let document = try? SecretsDocument(bytes, cluster: cluster),
            lineage == nil || document.lineage == lineage, (try? key.open(document, cluster: cluster, files)) != nil
        else { return nil }
        return folder.secretsCopy
    }

    private func anyKeyID() throws -> String? {
        for name in try clusterNames() {
            guard let bytes = try files.read(folder(name).secrets), let document = try? SecretsDocument(bytes, cluster: name),
                document.usesKeyFile
            else { continue }
            return document.keyID
        }
        return nil
    }
}
