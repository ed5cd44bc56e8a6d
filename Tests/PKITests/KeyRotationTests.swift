import ClusterModel
import Foundation
import Testing

@testable import PKI

/// Machines are updated one at a time, so each must accept the keys that machines one stage behind or ahead use.
@Suite struct KeyRotationTests {
    private static func stages(_ kinds: Set<KeyRotation.Kind>) throws -> [ClusterSecrets] {
        let old = try ClusterSecrets.generate(clusterName: "demo", now: fixedDate)
        var all = [old, try old.introducing(kinds, clusterName: "demo", now: fixedDate)]
        while let next = all.last?.advanced(now: fixedDate), all.last?.rotation != nil { all.append(next) }
        return all
    }

    private static let kinds: [Set<KeyRotation.Kind>] = [
        [.authorities], [.serviceAccountKey], [.encryptionKey], [.loginKey], Set(KeyRotation.Kind.allCases),
    ]

    @Test(arguments: kinds) func adjacentStagesTrustEachOther(_ kinds: Set<KeyRotation.Kind>) throws {
        let stages = try Self.stages(kinds)
        #expect(stages.map(\.rotation?.stage) == [nil, .introduced, .keysUsed, .authoritiesUsed, .ended, nil])
        for (here, there) in zip(stages, stages.dropFirst()) {
            for (user, judge) in [(here, there), (there, here)] {
                for name in CAName.allCases {
                    #expect(judge.bytes(of: .authorityCertificate(name)).revealText().contains(user.authority(name).certificatePEM))
                    #expect(user.bytes(of: .issuerCertificate(name)).revealText() == user.authority(name).certificatePEM)
                }
                #expect(judge.bytes(of: .serviceAccountPublicKey).revealText().contains(user.serviceAccount.publicKey))
                #expect(judge.bytes(of: .encryptionKeys).revealText().contains(user.encryption.item))
                #expect(judge.bytes(of: .sshPublicKey).revealText().contains(user.sshKey.authorizedKey(comment: "")))
            }
        }
    }

    @Test(arguments: kinds) func onlyOldEncryptionKeyRemainsAfterRotation(_ kinds: Set<KeyRotation.Kind>) throws {
        let stages = try Self.stages(kinds)
        let (old, new) = (stages[0], stages[stages.count - 1])
        for name in CAName.allCases {
            #expect((new.authority(name) == old.authority(name)) == !kinds.contains(.authorities))
            #expect(new.trusted(name) == new.authority(name).certificatePEM)
        }
        #expect((new.serviceAccount == old.serviceAccount) == !kinds.contains(.serviceAccountKey))
        #expect((new.encryptionKey == old.encryptionKey) == !kinds.contains(.encryptionKey))
        #expect(new.encryptionKeys.last == old.encryptionKey, "older etcd backups can still be decrypted")
        #expect((new.sshKey == old.sshKey) == !kinds.contains(.loginKey))
        #expect(new.authorizedKeys(comment: "me") == [new.sshKey.authorizedKey(comment: "me")])
        #expect(new.encoded().keys.allSatisfy { !$0.hasPrefix("other.") && $0 != "rotation" })
    }

    /// The version decides whether a machine's content is delivered again.
    @Test(arguments: kinds) func stagesRoundTripAndVersionTracksContent(_ kinds: Set<KeyRotation.Kind>) throws {
        func delivered(_ secrets: ClusterSecrets) -> [Secret] {
            CAName.allCases.flatMap { [secrets.bytes(of: .authorityCertificate($0)), secrets.bytes(of: .issuerCertificate($0))] }
                + [secrets.bytes(of: .serviceAccountKey), secrets.bytes(of: .serviceAccountPublicKey), secrets.bytes(of: .encryptionKeys)]
                + [secrets.bytes(of: .sshPublicKey)]
        }
        let stages = try Self.stages(kinds)
        for stage in stages {
            let again = try ClusterSecrets(decoding: stage.encoded())
            #expect(again == stage)
            #expect(again.versionID == stage.versionID)
        }
        for (here, there) in zip(stages, stages.dropFirst()) {
            #expect((delivered(here) == delivered(there)) == (here.versionID == there.versionID))
        }
    }

    /// The order lets a machine tell which of two copies is newer.
    @Test(arguments: kinds) func stagesAreOrdered(_ kinds: Set<KeyRotation.Kind>) throws {
        let stages = try Self.stages(kinds)
        for (index, here) in stages.enumerated() {
            for there in stages[index...] {
                #expect(!there.mark.isBehind(here.mark) && here.mark.isBehind(there.mark) == (here.versionID != there.versionID))
                #expect(!here.isNewer(than: there))
            }
            // Simulate a second rotation that started from an older copy.
            let fork = try stages[0].introducing([.authorities], clusterName: "demo", now: fixedDate)
            #expect(fork.mark.isBehind(here.mark) == (here.generation > 0))
            #expect(!fork.following(here.mark).mark.isBehind(here.mark))
        }
        #expect(SecretsMark(text: "\(stages[1].mark)") == stages[1].mark && SecretsMark(text: "x-1") == nil)
    }

    @Test func malformedRotationPartsAreReported() throws {
        let stage = try Self.stages(Set(KeyRotation.Kind.allCases))[2]
        for name in [
            "rotation", "other.etcd-ca.key", "other.service-account.key", "other.ssh.key", "encryption.number", "encryption.key.1",
        ] {
            var parts = stage.encoded()
            #expect(parts[name] != nil, "\(name)")
            parts[name] = Secret("nonsense")
            let error = #expect(throws: SlipwayError.self) { try ClusterSecrets(decoding: parts) }
            #expect(error?.cause == "'\(name)' is malformed")
        }
    }

    /// Expired CAs can't issue certificates, so the new ones are used immediately and in all later stages.
    @Test func expiredCAsAreReplacedImmediately() throws {
        let old = try ClusterSecrets.generate(clusterName: "demo", now: fixedDate)
        let later = old.caExpiry.addingTimeInterval(60)
        #expect(
            try old.introducing([.authorities], clusterName: "demo", now: fixedDate).retiringExpiredCAs(now: fixedDate).authorities
                == old.authorities)
        var secrets = try old.introducing([.authorities], clusterName: "demo", now: later).retiringExpiredCAs(now: later)
        let new = secrets.authorities
        #expect(new != old.authorities && secrets.hasRetiredExpiredCAs(now: later) && secrets.rotation?.stage == .introduced)
        while secrets.rotation != nil {
            #expect(secrets.authorities == new && secrets.retiringExpiredCAs(now: later) == secrets)
            secrets = secrets.advanced(now: later)
        }
        #expect(secrets.trusted(.etcd) == new.etcd.certificatePEM)
    }

    /// In this case, the new CAs expire before the old ones.
    @Test func futureDatedCAsAreRotated() throws {
        let old = try ClusterSecrets.generate(clusterName: "demo", now: fixedDate.addingTimeInterval(86_400))
        var secrets = try old.introducing([.authorities], clusterName: "demo", now: fixedDate)
        while secrets.rotation != nil { secrets = secrets.advanced(now: fixedDate) }
        #expect(CAName.allCases.allSatisfy { secrets.authority($0) != old.authority($0) })
    }

    /// Starts a second rotation from the result of the first.
    @Test func encryptionKeyNumbersAreNeverReused() throws {
        let first = try #require(try Self.stages([.encryptionKey]).last)
        let second = try first.introducing([.encryptionKey], clusterName: "demo", now: fixedDate).advanced(now: fixedDate)
        #expect(([second.encryption] + second.otherEncryptionKeys).map(\.name) == ["key3", "key2", "key1"])
        #expect(try ClusterSecrets(decoding: second.encoded()) == second)
    }
}
