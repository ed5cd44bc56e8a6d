public import ClusterModel
import Crypto
import Foundation

extension ClusterSecrets {
    /// The names of the parts in a store.
    fileprivate enum Part {
        static let id = "id"
        static let serviceAccountKey = "service-account.key"
        static let encryptionKey = "encryption.key"
        static let sshKey = "ssh.key"
        static let hostKeySeed = "host-key.seed"
        static let registryLogin = "registry-login."
        static let file = "file."
        static let manifests = "manifests."
        /// The number of the key in `encryptionKey`. Absent for the first key.
        static let encryptionNumber = "encryption.number"
        /// The prefix for other encryption keys, followed by the key's number.
        static let otherEncryptionKey = "encryption.key."
        /// Absent while the generation is 0.
        static let generation = "generation"
        /// The rotation's stage and kinds, separated by spaces.
        static let rotation = "rotation"
        /// The prefix for the inactive counterparts of parts that are being rotated.
        static let other = "other."
        static func certificate(_ authority: CAName) -> String { "\(authority.rawValue)-ca.crt" }
        static func key(_ authority: CAName) -> String { "\(authority.rawValue)-ca.key" }
    }

    public enum PartKind: Sendable {
        case key, login, notSecret
        /// A secret file, or the objects of a stored entry.
        case content
    }

    /// Returns what a part holds. A part with an unknown name counts as secret content.
    public static func kind(ofPart name: String) -> PartKind {
        if name.hasPrefix(Part.registryLogin) { return .login }
        if [Part.id, Part.encryptionNumber, Part.generation, Part.rotation].contains(name) || name.hasSuffix("-ca.crt") {
            return .notSecret
        }
        return name.hasSuffix(".key") || name.hasPrefix(Part.otherEncryptionKey) || name == Part.hostKeySeed ? .key : .content
    }

    /// Encodes the secrets as named parts: PEM for certificates and keys, base64 for raw bytes. `init(decoding:)` reads them back.
    public func encoded() -> [String: Secret] {
        var parts: [String: Secret] = [
            Part.id: Secret(id),
            Part.serviceAccountKey: serviceAccountKey,
            Part.encryptionKey: encryptionKey.base64,
            Part.sshKey: sshKey.privateKeyFile,
            Part.hostKeySeed: hostKeySeed.base64,
        ]
        parts.merge(Self.encoded(authorities)) { $1 }
        if encryption.name != EncryptionKey.firstName { parts[Part.encryptionNumber] = Secret("\(encryption.number)") }
        for other in otherEncryptionKeys { parts["\(Part.otherEncryptionKey)\(other.number)"] = other.bytes.base64 }
        if generation > 0 { parts[Part.generation] = Secret("\(generation)") }
        if let rotation {
            parts[Part.rotation] = Secret(([rotation.stage.rawValue] + rotation.kinds.map(\.rawValue).sorted()).joined(separator: " "))
            if let others = rotation.authorities {
                for (name, part) in Self.encoded(others) { parts[Part.other + name] = part }
            }
            if let other = rotation.serviceAccount { parts[Part.other + Part.serviceAccountKey] = other.key }
            if let other = rotation.sshKey { parts[Part.other + Part.sshKey] = other.privateKeyFile }
        }
        for (id, login) in registryLogins { parts[Part.registryLogin + id] = login }
        for (version, content) in files { parts[Part.file + version] = content }
        for (version, content) in manifests { parts[Part.manifests + version] = content }
        return parts
    }

    private static func encoded(_ authorities: CASet) -> [String: Secret] {
        CAName.allCases.reduce(into: [:]) { parts, name in
            parts[Part.certificate(name)] = Secret(authorities[name].certificatePEM)
            parts[Part.key(name)] = authorities[name].key
        }
    }

    /// Decodes the secrets. Parts with unknown names are ignored.
    /// - Throws: a `SlipwayError` that names every missing or malformed part, without revealing any content.
    public init(decoding parts: [String: Secret]) throws {
        var reader = PartReader(parts: parts)
        let id = reader.read(Part.id) { secret -> String? in
            let text = secret.revealText()
            return text.utf8.count == 32 && text.utf8.allSatisfy({ "0123456789abcdef".utf8.contains($0) }) ? text : nil
        }
        let serviceAccount = reader.readServiceAccountKey(Part.serviceAccountKey)
        let encryptionKey = reader.read(Part.encryptionKey) { Secret(base64: $0, count: Self.symmetricKeySize) }
        let number = parts[Part.encryptionNumber] == nil ? 1 : reader.read(Part.encryptionNumber) { Int($0.revealText()) }
        let generation = parts[Part.generation] == nil ? 0 : reader.read(Part.generation) { Int($0.revealText()) }
        var others: [EncryptionKey] = []
        for name in parts.keys.sorted() where name.hasPrefix(Part.otherEncryptionKey) {
            guard let number = Int(name.dropFirst(Part.otherEncryptionKey.count)) else { continue }
            let bytes = reader.read(name) { Secret(base64: $0, count: Self.symmetricKeySize) }
            if let bytes { others.append(EncryptionKey(number: number, bytes: bytes)) }
        }
        let hostKeySeed = reader.read(Part.hostKeySeed) { Secret(base64: $0, count: Self.symmetricKeySize) }
        let sshKey = reader.readSSHKey(Part.sshKey)
        let authorities = reader.readCAs()
        let rotation = parts[Part.rotation].flatMap { _ in reader.readRotation() }
        guard reader.isValid, let id, let serviceAccount, let encryptionKey, let number, let generation, let hostKeySeed, let sshKey,
            let authorities
        else { throw reader.error }
        self.init(
            id: id, authorities: authorities, serviceAccount: serviceAccount,
            encryption: EncryptionKey(number: number, bytes: encryptionKey),
            otherEncryptionKeys: others.sorted { $0.number > $1.number }, generation: generation, rotation: rotation, sshKey: sshKey,
            hostKeySeed: hostKeySeed,
            registryLogins: Self.parts(parts, under: Part.registryLogin), files: Self.parts(parts, under: Part.file),
            manifests: Self.parts(parts, under: Part.manifests))
    }

    /// Returns the parts whose names have the prefix, by the rest of their names.
    private static func parts(_ parts: [String: Secret], under prefix: String) -> [String: Secret] {
        parts.reduce(into: [:]) { found, part in
            if part.key.hasPrefix(prefix) { found[String(part.key.dropFirst(prefix.count))] = part.value }
        }
    }
}

/// Reads named parts and collects every problem, so that one error can report them all.
private struct PartReader {
    let parts: [String: Secret]
    private var problems: [String] = []

    init(parts: [String: Secret]) { self.parts = parts }

    mutating func read<Value>(_ name: String, _ decode: (Secret) throws -> Value?) -> Value? {
        guard let secret = parts[name] else {
            problems.append("'\(name)' is missing")
            return nil
        }
        // The decoder's own error is dropped: it might quote what it read.
        guard let value = try? decode(secret) else {
            problems.append("'\(name)' is malformed")
            return nil
        }
        return value
    }

    mutating func readAuthority(certificate: String, key: String) -> CertificateAuthority? {
        if let pem = parts[certificate], let secret = parts[key],
            let authority = try? CertificateAuthority(certificatePEM: pem.revealText(), key: secret)
        {
            return authority
        }
        // Read the parts separately, only to report which one is wrong.
        let pem = read(certificate) { secret in (try? CertificateDates.notAfter(pem: secret.revealText())).map { _ in secret } }
        let secret = read(key) { secret in (try? P256.Signing.PrivateKey(pemRepresentation: secret.revealText())).map { _ in secret } }
        guard let pem, let secret else { return nil }
        do {
            return try CertificateAuthority(certificatePEM: pem.revealText(), key: secret)
        } catch {
            let cause = (error as? SlipwayError)?.cause ?? "the secrets do not fit together"
            problems.append("'\(certificate)' and '\(key)': \(cause)")
            return nil
        }
    }

    mutating func readCAs(_ prefix: String = "") -> CASet? {
        func names(_ name: CAName) -> (certificate: String, key: String) {
            (prefix + ClusterSecrets.Part.certificate(name), prefix + ClusterSecrets.Part.key(name))
        }
        let kubernetes = names(.kubernetes)
        let etcd = names(.etcd)
        let frontProxy = names(.frontProxy)
        let first = readAuthority(certificate: kubernetes.certificate, key: kubernetes.key)
        let second = readAuthority(certificate: etcd.certificate, key: etcd.key)
        let third = readAuthority(certificate: frontProxy.certificate, key: frontProxy.key)
        guard let first, let second, let third else { return nil }
        return CASet(kubernetes: first, etcd: second, frontProxy: third)
    }

    mutating func readServiceAccountKey(_ name: String) -> ServiceAccountKey? {
        read(name) { ServiceAccountKey(try P256.Signing.PrivateKey(pemRepresentation: $0.revealText())) }
    }

    mutating func readSSHKey(_ name: String) -> SSHKeyPair? { read(name) { try SSHKeyPair(privateKeyFile: $0) } }

    /// Reads the rotation in progress and its additional keys.
    mutating func readRotation() -> KeyRotation? {
        let words = read(ClusterSecrets.Part.rotation) { secret -> (KeyRotation.Stage, Set<KeyRotation.Kind>)? in
            let words = secret.revealText().split(separator: " ").map(String.init)
            let kinds = words.dropFirst().compactMap(KeyRotation.Kind.init(rawValue:))
            guard let stage = words.first.flatMap(KeyRotation.Stage.init(rawValue:)), kinds.count == words.count - 1 else { return nil }
            return (stage, Set(kinds))
        }
        guard let (stage, kinds) = words else { return nil }
        guard stage != .ended else { return KeyRotation(stage: stage, kinds: kinds) }
        let other = ClusterSecrets.Part.other
        return KeyRotation(
            stage: stage, kinds: kinds, authorities: kinds.contains(.authorities) ? readCAs(other) : nil,
            serviceAccount: kinds.contains(.serviceAccountKey)
                ? readServiceAccountKey(other + ClusterSecrets.Part.serviceAccountKey) : nil,
            sshKey: kinds.contains(.loginKey) ? readSSHKey(other + ClusterSecrets.Part.sshKey) : nil)
    }

    var isValid: Bool { problems.isEmpty }

    var error: SlipwayError {
        SlipwayError(
            .failed, doing: "reading the cluster's secrets", cause: problems.joined(separator: "; "),
            hint: "Restore the cluster's secrets from a backup of the state store; they cannot be re-created for a running cluster.")
    }
}

extension Secret {
    var base64: Secret { Secret(Data(reveal()).base64EncodedString()) }

    /// Returns nil unless `text` is the base64 of exactly `count` bytes.
    init?(base64 text: Secret, count: Int) {
        guard let data = Data(base64Encoded: text.revealText()), data.count == count else { return nil }
        self.init([UInt8](data))
    }
}
