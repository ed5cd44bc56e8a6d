public import ClusterModel

extension ClusterSecrets {
    /// Resolves a reference to the content of the file on a machine.
    public func bytes(of reference: SecretReference) -> Secret {
        switch reference {
        case .authorityCertificate(let name): Secret(trusted(name))
        case .issuerCertificate(let name): Secret(authority(name).certificatePEM)
        case .authorityKey(let name): authority(name).key
        case .serviceAccountKey: serviceAccountKey
        case .serviceAccountPublicKey: Secret(serviceAccount.publicKey + (rotation?.serviceAccount?.publicKey ?? ""))
        case .encryptionKeys: Secret(allEncryptionKeys.map(\.item).joined())
        case .sshPublicKey: Secret(authorizedKeys(comment: "").joined(separator: "\n"))
        // If the login is missing, the registry reports the problem when an image is pulled.
        case .registryLogin(let id): registryLogins[id]?.base64 ?? Secret("")
        // A delivery checks with `including(_:)` first that the content exists.
        case .file(let version): files[version] ?? Secret("")
        }
    }
}
