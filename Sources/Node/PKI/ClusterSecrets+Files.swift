public import ClusterModel
import Crypto

/// The content of `files[].secret`. A spec refers to it by a version, from which nobody without the secrets can learn or test anything.
extension ClusterSecrets {
    /// Returns the secrets with the content that these files carry.
    /// - Throws: `.invalidSpec` if a secret file's content is in neither.
    public func including(_ wanted: [FileSpec]) throws -> ClusterSecrets {
        try Self.requireContent(of: wanted, in: self)
        var secrets = self
        for file in wanted {
            if let version = file.secretVersion, let content = file.secretContent { secrets.files[version] = content }
        }
        return secrets
    }

    /// - Throws: `.invalidSpec` if a secret file doesn't carry its content, and the secrets don't have it either.
    public static func requireContent(of wanted: [FileSpec], in secrets: ClusterSecrets?) throws {
        for file in wanted where file.isSecret && file.secretVersion.flatMap({ file.secretContent ?? secrets?.files[$0] }) == nil {
            if file.secretVersion != nil, secrets?.files.isEmpty == false {
                throw SlipwayError(
                    .invalidSpec, doing: "reading the secret file \(file.path)",
                    cause: "its secretVersion is out of date, or belongs to another cluster",
                    hint: "leave secretVersion out to keep the current content, or give the file a source or content")
            }
            throw SlipwayError(
                .invalidSpec, doing: "reading the secret file \(file.path)", cause: "the cluster's secrets don't have its content",
                hint: "give the file a source or content in a spec, and pass that spec with -f")
        }
    }

    public func keepingFiles(_ versions: Set<String>) -> ClusterSecrets {
        var secrets = self
        secrets.files = files.filter { versions.contains($0.key) }
        return secrets
    }

    /// Stored content keeps its version, so an unchanged file is no change. New content gets a keyed digest, so a preview and a later run
    /// agree without storing anything.
    fileprivate func version(of content: Secret, preferring first: String) -> String {
        if files[first] == content { return first }
        if let stored = files.filter({ $0.value == content }).keys.min() { return stored }
        return keyedDigest(of: content)
    }

    /// Returns 16 hexadecimal digits that identify the content.
    public func keyedDigest(of content: Secret) -> String {
        let key = HKDF<SHA256>.deriveKey(
            inputKeyMaterial: SymmetricKey(data: hostKeySeed.reveal()), info: Array("slipway.dev secret file v1".utf8), outputByteCount: 32)
        return Array(HMAC<SHA256>.authenticationCode(for: content.reveal(), using: key)).prefix(FileSpec.versionDigits / 2).hexadecimal
    }
}

extension Cluster {
    /// Returns the spec with a version for each secret file that has only content.
    /// - Parameter secrets: nil if they don't exist yet. There is no key then, so the version depends only on the file's place.
    public func versioningSecretFiles(with secrets: ClusterSecrets?) -> Cluster {
        var cluster = self
        cluster.spec.changeSecretFiles { place, file in
            guard file.secretVersion == nil, let content = file.secretContent else { return }
            let first = SHA256.hash(data: Array(place.utf8)).prefix(FileSpec.versionDigits / 2).hexadecimal
            file.secretVersion = secrets?.version(of: content, preferring: first) ?? first
        }
        return cluster
    }
}
