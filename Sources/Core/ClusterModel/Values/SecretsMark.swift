/// Names one stage of a cluster's secrets. They only go forward: it stands on each machine, so that an older copy of the store takes no key
/// back that data was encrypted with since.
public struct SecretsMark: Sendable, Equatable, TextCodable {
    /// How often the secrets have changed.
    public var generation: Int
    /// Names exactly these; says nothing of what they are.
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

    /// Whether these do not follow the others: they are from before them, or somebody has changed an older copy.
    public func isBehind(_ other: SecretsMark) -> Bool { version != other.version && generation <= other.generation }
}
