import ClusterModel

/// Generates and decrypts data keys. Tests use an implementation that needs no network.
protocol DataKeys: Sendable {
    /// Generates a data key, and returns it both as plaintext and encrypted under a KMS key.
    func make(under key: String, context: [String: String]) async throws -> DataKey

    /// Decrypts a data key.
    func open(_ encrypted: [UInt8], under key: String, context: [String: String]) async throws -> DataKey
}

struct DataKey: Sendable {
    var plaintext: Secret
    var encrypted: [UInt8]
    /// The ARN of the KMS key that encrypted it.
    var arn: String
}
