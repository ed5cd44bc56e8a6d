/// A data key encrypted under a KMS key. It is stored next to the sealed data, and is useless without that KMS key.
struct Envelope: Codable, Sendable, Hashable {
    /// The KMS key's ARN, as returned by KMS.
    var kmsKey: String
    /// Base64 of the encrypted data key.
    var dataKey: String
}
