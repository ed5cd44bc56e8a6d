public import ClusterModel

public import struct Foundation.Date

/// A rotation of authorities and keys, and its progress.
///
/// Nothing new is used before every machine has it, and nothing old is dropped while it is in use. Each stage is stored before machines get
/// it, so any later run can resume from the stored secrets.
public struct KeyRotation: Sendable, Equatable {
    public enum Stage: String, Sendable, CaseIterable {
        /// The old keys and authorities are in use, and the new ones are trusted.
        case introduced
        /// The new keys sign tokens, encrypt Secrets and log in. The old authorities still issue certificates.
        case keysUsed = "keys-used"
        /// New authorities issue certificates, old ones are trusted.
        case authoritiesUsed = "authorities-used"
        /// The old keys and authorities are no longer trusted.
        case ended
    }

    /// The secrets that can be rotated independently.
    public enum Kind: String, Sendable, CaseIterable {
        /// All certificate authorities: those of etcd, Kubernetes and the aggregated APIs.
        case authorities
        /// The key that signs service account tokens.
        case serviceAccountKey = "service-account-key"
        /// The key that encrypts Secrets in etcd.
        case encryptionKey = "encryption-key"
        /// The SSH key that Slipway logs in to the machines with.
        case loginKey = "login-key"
    }

    public internal(set) var stage: Stage
    public let kinds: Set<Kind>
    /// The inactive authorities: first the new ones, later the old ones.
    var authorities: CASet?
    /// The inactive service account key.
    var serviceAccount: ServiceAccountKey?
    /// The inactive SSH key.
    var sshKey: SSHKeyPair?
}

extension ClusterSecrets {
    /// Starts a rotation: returns a copy with a new, still unused secret for each kind.
    public func introducing(_ kinds: Set<KeyRotation.Kind>, clusterName: String, now: Date) throws -> ClusterSecrets {
        var next = self
        next.generation += 1
        next.rotation = KeyRotation(
            stage: .introduced, kinds: kinds,
            authorities: kinds.contains(.authorities) ? try CASet(clusterName: clusterName, now: now) : nil,
            serviceAccount: kinds.contains(.serviceAccountKey) ? ServiceAccountKey() : nil,
            sshKey: kinds.contains(.loginKey) ? SSHKeyPair() : nil)
        if kinds.contains(.encryptionKey) {
            // Newest first, as they are read back.
            next.otherEncryptionKeys.insert(EncryptionKey(number: nextEncryptionNumber), at: 0)
        }
        return next
    }

    /// Returns a copy advanced by one stage. After the last stage, the copy has no rotation.
    public func advanced(now: Date) -> ClusterSecrets {
        guard let rotation else { return self }
        var next = self
        // Leaving the last stage only clears the rotation, so the generation stays.
        if rotation.stage != .ended { next.generation += 1 }
        switch rotation.stage {
        case .introduced:
            next.rotation?.stage = .keysUsed
            if let new = rotation.serviceAccount {
                next.serviceAccount = new
                next.rotation?.serviceAccount = serviceAccount
            }
            if let new = rotation.sshKey {
                next.sshKey = new
                next.rotation?.sshKey = sshKey
            }
            if rotation.kinds.contains(.encryptionKey), let new = otherEncryptionKeys.first {
                next.encryption = new
                next.otherEncryptionKeys = [encryption] + otherEncryptionKeys.dropFirst()
            }
        case .keysUsed:
            next.rotation?.stage = .authoritiesUsed
            // Expired CAs were already swapped out. The new ones may expire before the old ones, if a clock was ahead when those were
            // created.
            if let new = rotation.authorities, new.kubernetes.notAfter > now {
                next.authorities = new
                next.rotation?.authorities = authorities
            }
        case .authoritiesUsed: next.rotation = KeyRotation(stage: .ended, kinds: rotation.kinds)
        case .ended: next.rotation = nil
        }
        return next
    }

    /// Returns a copy that switches to the new authorities early if the old ones have expired, because those can no longer issue or verify
    /// anything.
    public func retiringExpiredCAs(now: Date) -> ClusterSecrets {
        guard let new = rotation?.authorities, caExpiry <= now, new.kubernetes.notAfter > now else { return self }
        var next = self
        next.generation += 1
        next.authorities = new
        next.rotation?.authorities = authorities
        return next
    }

    /// Returns a copy without authorities that aren't valid yet because a clock was ahead when they were created.
    ///
    /// Without a rotation the authorities in use are replaced at once, so call it only for a cluster that doesn't serve yet.
    public func replacingFutureCAs(clusterName: String, now: Date) throws -> ClusterSecrets {
        guard latestCAStart > now else { return self }
        var next = self
        next.generation += 1
        let fresh = try CASet(clusterName: clusterName, now: now)
        guard let rotation else {
            next.authorities = fresh
            return next
        }
        guard let other = rotation.authorities else {
            // The last stage has no use for authorities that can't issue anything. The next rotation replaces them.
            if rotation.stage == .ended { next.rotation = nil }
            return rotation.stage == .ended ? next : self
        }
        if caStart <= now, rotation.stage != .authoritiesUsed {
            next.rotation?.authorities = fresh
        } else if other.start <= now, rotation.stage == .authoritiesUsed, other.kubernetes.notAfter > now {
            // Machines still trust the old authorities, which issue again until every machine trusts the fresh ones.
            next.authorities = other
            next.rotation?.authorities = fresh
            next.rotation?.stage = .keysUsed
        } else {
            // Authorities that aren't valid yet are as useless as expired ones. Replace them with expired ones, so that the rotation takes
            // the same path and the future ones are never trusted again.
            if caStart > now { next.authorities = other.start <= now && other.kubernetes.notAfter > now ? other : fresh }
            next.rotation?.authorities = try CASet(clusterName: clusterName, now: now - CertificateAuthority.lifetime - .seconds(86_400))
        }
        return next
    }

    /// Returns whether the rotation's inactive authorities have expired.
    public func hasRetiredExpiredCAs(now: Date) -> Bool { rotation?.authorities.map { $0.kubernetes.notAfter <= now } ?? false }

    /// Returns the PEM of all certificates that are trusted as this authority, with the issuing one first.
    public func trusted(_ name: CAName) -> String {
        authority(name).certificatePEM + (rotation?.authorities?[name].certificatePEM ?? "")
    }

    /// Returns Slipway's `authorized_keys` lines. During a rotation both keys are included, because a machine may be a stage behind.
    public func authorizedKeys(comment: String) -> [String] {
        [sshKey, rotation?.sshKey].compactMap { $0?.authorizedKey(comment: comment) }
    }
}
