public import ClusterModel
import Crypto

/// Tracks which keys a removed host has taken with it. The IDs are derived from public parts only.
extension ClusterSecrets {
    private static let exposable: [KeyRotation.Kind] = [.authorities, .serviceAccountKey, .encryptionKey]

    /// Returns the IDs of the keys that a machine's disk may give access to, by kind. A worker has only certificates.
    public func keyIDs(on role: MachineRole) -> [String: [String]] {
        var found: [String: [String]] = [:]
        for kind in role == .controlPlane ? Self.exposable : [.authorities] {
            found[kind.rawValue] = kind == .encryptionKey ? allEncryptionKeys.map(\.name) : trustedIDs(of: kind)
        }
        return found
    }

    /// Returns the kinds of keys that haven't been rotated since `keyIDs(on:)` returned these IDs.
    public func unrotated(_ ids: [String: [String]]) -> [KeyRotation.Kind] {
        Self.exposable.filter { kind in trustedIDs(of: kind).contains { ids[kind.rawValue]?.contains($0) == true } }
    }

    private func trustedIDs(of kind: KeyRotation.Kind) -> [String] {
        let parts: [String?]
        switch kind {
        case .authorities: parts = [authorities.kubernetes.certificatePEM, rotation?.authorities?.kubernetes.certificatePEM]
        case .serviceAccountKey: parts = [serviceAccount.publicKey, rotation?.serviceAccount?.publicKey]
        // Earlier keys stay, but only for reading backups.
        case .encryptionKey: return [encryption.name]
        // Hosts never accept Slipway's own SSH key.
        case .loginKey: return []
        }
        return parts.compactMap(\.self).map { String(SHA256.hash(data: Array($0.utf8)).hexadecimal.prefix(16)) }
    }
}
