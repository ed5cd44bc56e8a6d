public import ClusterModel

public import struct Foundation.Date

/// An exchange of authorities and keys for new ones, and how far it is.
///
/// Nothing new is used before every machine knows it, and nothing old is forgotten while it is used. Each stage is stored before machines
/// see it: whoever finds the secrets goes on from there.
public struct KeyRotation: Sendable, Equatable {
    public enum Stage: String, Sendable, CaseIterable {
        /// Old ones are used, new ones are trusted.
        case introduced
        /// New keys sign tokens, encrypt Secrets and open logins; old authorities issue certificates.
        case keysUsed = "keys-used"
        /// New authorities issue certificates, old ones are trusted.
        case authoritiesUsed = "authorities-used"
        /// Old ones are trusted no more.
        case ended
    }

    /// What can be exchanged by itself.
    public enum Kind: String, Sendable, CaseIterable {
        /// All of them: etcd's, Kubernetes' own, and the one of aggregated APIs.
        case authorities
        /// What signs the tokens of service accounts.
        case serviceAccountKey = "service-account-key"
        /// What encrypts Secrets in etcd.
        case encryptionKey = "encryption-key"
        /// What Slipway logs in to the machines with.
        case loginKey = "login-key"
    }

    public internal(set) var stage: Stage
    public let kinds: Set<Kind>
    /// Those that do not issue certificates now: the new ones at first, then the old ones.
    var authorities: CASet?
    /// The one that signs no tokens now.
    var serviceAccount: ServiceAccountKey?
    /// The one that Slipway does not log in with now.
    var sshKey: SSHKeyPair?
}

extension ClusterSecrets {
    /// The same with something new for each kind, which is not used yet.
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

    /// The same one stage further; without a rotation after the last one.
    public func advanced(now: Date) -> ClusterSecrets {
        guard let rotation else { return self }
        var next = self
        // After the end nothing changes but that it is over.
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
            // Those that had ended were left before. The new ones need not outlast the old: a clock may have been ahead when those were made.
            if let new = rotation.authorities, new.kubernetes.notAfter > now {
                next.authorities = new
                next.rotation?.authorities = authorities
            }
        case .authoritiesUsed: next.rotation = KeyRotation(stage: .ended, kinds: rotation.kinds)
        case .ended: next.rotation = nil
        }
        return next
    }

    /// The same with the new authorities in use already where the old ones have ended: nothing serves by those any more, and they issue
    /// nothing.
    public func leavingEndedCAs(now: Date) -> ClusterSecrets {
        guard let new = rotation?.authorities, caExpiry <= now, new.kubernetes.notAfter > now else { return self }
        var next = self
        next.generation += 1
        next.authorities = new
        next.rotation?.authorities = authorities
        return next
    }

    /// The same without authorities that aren't valid yet, because a clock was ahead when they were made. Unchanged if there are none.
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
            // Machines still trust the old ones, which issue again until all have learned the fresh ones.
            next.authorities = other
            next.rotation?.authorities = fresh
            next.rotation?.stage = .keysUsed
        } else {
            // Nothing works with authorities that haven't begun, as with ones that have ended. Expired ones take their place, so that
            // the rotation goes the same way, and the future ones are never trusted again.
            if caStart > now { next.authorities = other.start <= now && other.kubernetes.notAfter > now ? other : fresh }
            next.rotation?.authorities = try CASet(clusterName: clusterName, now: now - CertificateAuthority.lifetime - .seconds(86_400))
        }
        return next
    }

    /// Whether the authorities that are being left have ended.
    public func hasLeftEndedCAs(now: Date) -> Bool { rotation?.authorities.map { $0.kubernetes.notAfter <= now } ?? false }

    /// PEM of all certificates that are trusted as this authority, the one that issues first.
    public func trusted(_ name: CAName) -> String {
        authority(name).certificatePEM + (rotation?.authorities?[name].certificatePEM ?? "")
    }

    /// Lines of `authorized_keys` for those that may log in as Slipway: while its key is exchanged both, as a machine may be a stage behind.
    public func authorizedKeys(comment: String) -> [String] {
        [sshKey, rotation?.sshKey].compactMap { $0?.authorizedKey(comment: comment) }
    }
}
