import ClusterModel
import Crypto
import CryptoExtras
import Foundation
import PKI

/// Encrypts a cluster's backups: derived from the keys that encrypt Secrets in its etcd, of which the first is used now.
struct BackupKey: Sendable {
    private let secrets: ClusterSecrets
    private let keys: [SymmetricKey]

    init(_ secrets: ClusterSecrets) {
        self.secrets = secrets
        keys = secrets.encryptionKeys.map { key in
            HKDF<SHA256>.deriveKey(
                inputKeyMaterial: SymmetricKey(data: key.reveal()), info: Data("slipway backup 1".utf8), outputByteCount: 32)
        }
    }

    // MARK: In the state store

    /// Binds a part to its place.
    private func place(_ index: Int, _ record: BackupRecord) -> Data {
        Data("\(record.cluster.uid) \(record.id) \(index) of \(record.parts)".utf8)
    }

    func seal(_ bytes: [UInt8], _ index: Int, of record: BackupRecord) throws -> [UInt8] {
        // The nonce is random: 96 bits, for far fewer than 2^32 parts.
        [UInt8](try ChaChaPoly.seal(bytes, using: keys[0], authenticating: place(index, record)).combined)
    }

    func open(_ sealed: [UInt8], _ index: Int, of record: BackupRecord) -> [UInt8]? {
        guard let box = try? ChaChaPoly.SealedBox(combined: sealed) else { return nil }
        return keys.lazy.compactMap { try? ChaChaPoly.open(box, using: $0, authenticating: place(index, record)) }.first.map { [UInt8]($0) }
    }

    // MARK: Sent by machines

    /// A multiple of AES' blocks.
    private static let chunk = 8 << 20
    private static let saltMark = Array("Salted__".utf8)

    /// Opens what `slipway-etcd-backup-send` sealed with what machines have, openssl: its salt, AES-256, and behind them an HMAC. Piece by
    /// piece: a copy may be larger than this machine's memory.
    /// - Returns: nil for what none of the keys opens.
    func openSent(_ sealed: HiddenFile) throws -> (hidden: HiddenFile, file: AssetFile)? {
        let end = sealed.size - SHA256.byteCount
        let head = try sealed.read(from: 0, count: Self.saltMark.count + 8)
        guard head.starts(with: Self.saltMark), end > head.count, (end - head.count).isMultiple(of: 16),
            let text = try key(of: sealed, end: end)
        else { return nil }
        // What openssl does when it is told no number of rounds. The key is as long as AES', so more would add nothing.
        let derived = try KDF.Insecure.PBKDF2.deriveKey(
            from: text, salt: head.suffix(8), using: .sha256, outputByteCount: 48, unsafeUncheckedRounds: 10_000)
        let bytes = derived.withUnsafeBytes { [UInt8]($0) }
        let key = SymmetricKey(data: bytes.prefix(32))
        var previous = Array(bytes.suffix(16))
        let hidden = try HiddenFile()
        var (hash, size) = (SHA256(), 0)
        for offset in stride(from: head.count, to: end, by: Self.chunk) {
            let part = try sealed.read(from: offset, count: min(Self.chunk, end - offset))
            let isLast = offset + part.count == end
            // Each block is combined with the one before it.
            guard let opened = try? AES._CBC.decrypt(part, using: key, iv: AES._CBC.IV(ivBytes: previous), noPadding: !isLast) else {
                return nil
            }
            previous = Array(part.suffix(16))
            hash.update(data: opened)
            try hidden.append([UInt8](opened))
            size += opened.count
        }
        return (hidden, AssetFile(path: hidden.path, sha256: hash.finalize().hexadecimal, size: size))
    }

    /// The text of the key that it was sealed with; nil where all of it was not sealed with any.
    private func key(of sealed: HiddenFile, end: Int) throws -> Data? {
        let texts = secrets.encryptionKeys.map { Data($0.reveal()).base64EncodedData() }
        var codes = texts.map { HMAC<SHA256>(key: SymmetricKey(data: SHA256.hash(data: Data("backup ".utf8) + $0))) }
        for offset in stride(from: 0, to: end, by: Self.chunk) {
            let part = try sealed.read(from: offset, count: min(Self.chunk, end - offset))
            for index in codes.indices { codes[index].update(data: part) }
        }
        let code = try sealed.read(from: end, count: SHA256.byteCount)
        return zip(texts, codes).first { $0.1.finalize() == code }?.0
    }
}
