import ClusterModel
import Crypto
import CryptoExtras
import Foundation

/// The scrypt parameters that derive a key from a passphrase. They are stored in plaintext next to the sealed data.
struct Derivation: Codable, Sendable, Hashable {
    var algorithm = "scrypt"
    /// The cost, a power of two. Memory use is 128 × rounds × block size bytes.
    var rounds: Int
    var blockSize: Int
    var parallelism: Int
    /// The salt, in Base64.
    var salt: String

    /// The default cost, at which one passphrase guess takes 128 MiB and about half a second.
    static let standardRounds = 1 << 17
    private static let saltBytes = 16
    /// The memory limit. Slipway never writes larger parameters, and using them would only stall the process.
    private static let maxMemory = 1 << 30

    /// Creates parameters with a new random salt.
    init(rounds: Int = standardRounds) {
        self.rounds = rounds
        blockSize = 8
        parallelism = 1
        salt = Data((0..<Self.saltBytes).map { _ in UInt8.random(in: .min ... .max) }).base64EncodedString()
    }

    /// Derives the key, which is slow and memory-intensive. Returns nil for parameters that Slipway wouldn't write.
    func key(from passphrase: Secret) -> StoreKey? {
        guard algorithm == "scrypt", (2...1 << 30).contains(rounds), rounds & (rounds - 1) == 0, (1...64).contains(blockSize),
            (1...16).contains(parallelism), 128 * rounds * blockSize <= Self.maxMemory,
            let salt = Data(base64Encoded: salt), salt.count >= Self.saltBytes, !passphrase.reveal().isEmpty,
            let derived = try? KDF.Scrypt.deriveKey(
                from: passphrase.reveal(), salt: salt, outputByteCount: StoreKey.byteCount, rounds: rounds, blockSize: blockSize,
                parallelism: parallelism)
        else { return nil }
        return derived.withUnsafeBytes { StoreKey([UInt8]($0)) }
    }
}
