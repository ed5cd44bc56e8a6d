import AWSAPI
public import ClusterModel
import HostFiles

extension S3StateStore {
    public func sealedSecrets(_ cluster: String) async throws -> [UInt8]? { try await objects.get(try keys(cluster).secrets)?.bytes }

    public func spareSecrets(_ cluster: String) async throws -> [UInt8]? { try await objects.get(try keys(cluster).secretsCopy)?.bytes }

    public func seal(_ values: [String: Secret], cluster: String) async throws -> (sealed: [UInt8], key: KeyInfo) {
        let seal = try await self.seal(for: cluster, own: try await sealedSecrets(cluster))
        return (try SecretsDocument(sealing: values, lineage: SecretsDocument.noLineage, with: seal).bytes(), seal.use)
    }

    public func resealSecrets(_ sealed: [UInt8], cluster: String) async throws -> (sealed: [UInt8], key: KeyInfo) {
        try await BlockingWork.run { [key] in try key.reseal(sealed, cluster: cluster) }
    }

    public func openSecrets(_ sealed: [UInt8], cluster: String) async throws -> [String: Secret] {
        try await unseal(sealed, cluster: cluster, lineage: nil)
    }

    /// Decrypts the secrets, checking them against the state's `lineage` if it is known.
    func open(_ bytes: [UInt8], cluster: String, lineage: String?) async throws -> [String: Secret] {
        do {
            return try await unseal(bytes, cluster: cluster, lineage: lineage)
        } catch var error as SlipwayError where SecretsDocument.isDamage(error) {
            let keys = try keys(cluster)
            if let copy = try? await objects.get(keys.secretsCopy),
                (try? await unseal(copy.bytes, cluster: cluster, lineage: lineage)) != nil
            {
                error.hint =
                    "copy \(url(keys.secretsCopy)) over \(url(keys.secrets)): it is intact, and from the same save or the previous one"
            }
            throw error
        }
    }

    private func unseal(_ bytes: [UInt8], cluster: String, lineage: String?) async throws -> [String: Secret] {
        try await BlockingWork.run { [key] in
            let document = try SecretsDocument(bytes, cluster: cluster)
            if let lineage { try document.check(lineage: lineage, cluster: cluster) }
            return try key.open(document, cluster: cluster)
        }
    }

    /// Returns the key that seals this cluster's secrets. A key is created only if no cluster in the store needs an existing one.
    /// - Parameter own: The cluster's stored secrets.
    func seal(for cluster: String, own: [UInt8]?) async throws -> SecretsKey.Seal {
        let document = try own.map { try SecretsDocument($0, cluster: cluster) }
        // Check the other clusters only if a key would have to be created.
        let isCreated = try await BlockingWork.run { [key] in
            try document == nil && key.preferred == .keyFile && key.keyFile.load() == nil
        }
        let needed = isCreated ? try await anyKeyID() : nil
        return try await BlockingWork.run { [key] in
            try key.seal(replacing: document, cluster: cluster, neededElsewhere: { needed })
        }
    }

    private func anyKeyID() async throws -> String? {
        for name in try await clusters() {
            guard let bytes = try await objects.get(try keys(name).secrets)?.bytes,
                let document = try? SecretsDocument(bytes, cluster: name), document.usesKeyFile
            else { continue }
            return document.keyID
        }
        return nil
    }
}
