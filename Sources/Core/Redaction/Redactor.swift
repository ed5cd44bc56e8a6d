public import ClusterModel

/// Removes secrets from text that will be shared: values that it was given, and anything that looks like a secret.
public struct Redactor: Sendable {
    public static let marker = "[redacted]"

    let patterns: SecretPatterns
    private var known = KnownValues()

    public init() throws { patterns = try SecretPatterns() }

    /// Removes this value from now on, wherever it appears.
    public mutating func add(_ secret: Secret) { known.insert(secret) }

    public func redact(_ text: String) -> String {
        // Known values go first. A pattern might replace only part of one, and the rest would no longer match.
        patterns.redact(known.redact(text))
    }
}
