public import ClusterModel

extension ClusterSecrets {
    /// The content that a reference stands for, as a file on a machine holds it.
    public func bytes(of reference: SecretReference) -> Secret {
        switch reference {
        case .authorityCertificate(let name): Secret(trusted(name))
        case .issuerCertificate(let name): Secret(authority(name).certificatePEM)
        case .authorityKey(let name): authority(name).key
        case .serviceAccountKey: serviceAccountKey
        case .serviceAccountPublicKey: Secret(serviceAccount.publicKey + (rotation?.serviceAccount?.publicKey ?? ""))
        case .encryptionKeys: Secret(allEncryptionKeys.map(\.item).joined())
        case .sshPublicKey: Secret(authorizedKeys(comment: "").joined(separator: "\n"))
        // Without one the registry says what is wrong, at the pull.
        case .registryLogin(let id): registryLogins[id]?.base64 ?? Secret("")
        }
    }
}
