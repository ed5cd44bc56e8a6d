/// Identifies a version of a cluster's secrets. Each machine stores it, so that an older copy of the store can't roll back a key that data
/// has since been encrypted with.
public struct SecretsMark: Sendable, Equatable, TextCodable {
    /// The number of times that the secrets have changed.
    public var generation: Int
    /// An id of exactly these secrets, which reveals nothing about them.
    public var version: String

    public init(generation: Int, version: String) {
        self.generation = generation
        self.version = version
    }

    public init?(text: String) {
        let parts = text.split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count == 2, let generation = Int(parts[0]), !parts[1].isEmpty else { return nil }
        self.init(generation: generation, version: String(parts[1]))
    }

    /// `GENERATION-VERSION`
    public var description: String { "\(generation)-\(version)" }

    /// Whether these secrets are older than the others, or have diverged from them because an older copy was changed.
    public func isBehind(_ other: SecretsMark) -> Bool { version != other.version && generation <= other.generation }
}
