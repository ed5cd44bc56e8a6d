import ClusterModel
import Crypto
import CryptoExtras
import Foundation
import HostFiles
import PKI

/// Encrypts a cluster's backups with keys derived from those that encrypt Secrets in etcd. New backups use the first key.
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

    /// Returns the associated data that binds a part to its backup and position.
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

    /// The read size, a multiple of the AES block size.
    private static let chunk = 8 << 20
    private static let saltMark = Array("Salted__".utf8)

    /// Decrypts a file that `slipway-etcd-backup-send` encrypted with openssl: a salt, the AES-256 ciphertext, then an HMAC. Works in
    /// chunks, because a backup may not fit in memory.
    /// - Returns: nil if none of the keys decrypts the file.
    func openSent(_ sealed: TemporaryFile) throws -> (temporary: TemporaryFile, file: AssetFile)? {
        let end = sealed.size - SHA256.byteCount
        let head = try sealed.read(from: 0, count: Self.saltMark.count + 8)
        guard head.starts(with: Self.saltMark), end > head.count, (end - head.count).isMultiple(of: 16),
            let text = try key(of: sealed, end: end)
        else { return nil }
        // This is openssl's default number of rounds. The input is as long as an AES key, so more rounds would add nothing.
        let derived = try KDF.Insecure.PBKDF2.deriveKey(
            from: text, salt: head.suffix(8), using: .sha256, outputByteCount: 48, unsafeUncheckedRounds: 10_000)
        let bytes = derived.withUnsafeBytes { [UInt8]($0) }
        let key = SymmetricKey(data: bytes.prefix(32))
        var previous = Array(bytes.suffix(16))
        let temporary = try TemporaryFile()
        var hash = SHA256()
        var size = 0
        for offset in stride(from: head.count, to: end, by: Self.chunk) {
            let part = try sealed.read(from: offset, count: min(Self.chunk, end - offset))
            let isLast = offset + part.count == end
            // In CBC mode, the last block of the previous chunk is the next chunk's IV.
            guard let opened = try? AES._CBC.decrypt(part, using: key, iv: AES._CBC.IV(ivBytes: previous), noPadding: !isLast) else {
                return nil
            }
            previous = Array(part.suffix(16))
            hash.update(data: opened)
            try temporary.append([UInt8](opened))
            size += opened.count
        }
        return (temporary, AssetFile(path: temporary.path, sha256: hash.finalize().hexadecimal, size: size))
    }

    /// Returns the base64 text of the key that authenticates the whole file, or nil if none does.
    private func key(of sealed: TemporaryFile, end: Int) throws -> Data? {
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
