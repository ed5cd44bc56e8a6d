public import ClusterModel
import Foundation

/// Removes secrets from text that will be shared: values that it was given, and anything that looks like a secret.
public struct Redactor: Sendable {
    public static let marker = "[redacted]"

    let patterns: SecretPatterns
    /// The secrets that the command has seen. `known` has the values that only shared text leaves out.
    private let filter: SecretFilter?
    private var known = KnownValues()

    /// Names that are shared anyway. A manifest or setting that repeats one, as a user name perhaps, doesn't hide it elsewhere.
    private var publicNames = Data()

    public init(filter: SecretFilter? = nil) throws {
        patterns = try SecretPatterns()
        self.filter = filter
    }

    /// Removes this value from now on, wherever it appears.
    public mutating func add(_ secret: Secret) { known.insert(secret) }

    public mutating func addPublicNames(_ names: some Sequence<String>) {
        for name in names { publicNames += Data("\(name)\n".utf8) }
    }

    func isPublic(_ text: String) -> Bool { publicNames.range(of: Data(text.utf8)) != nil }

    /// Removes the parts of a value that may or may not be secret from now on. Short values and ordinary words stay, because removing
    /// every "info" or "localhost" would make logs unreadable.
    public mutating func leaveOut(_ value: JSONValue) {
        for part in value.elements + value.members.values { leaveOut(part) }
        guard let text = value.text ?? value.number.map(String.init) else { return }
        // A program that rejects `--name=value` may quote only the value.
        for part in [text, String(text.drop { $0 != "=" }.dropFirst())] where part.utf8.count >= KnownValues.distinctiveLength {
            let isWord = part.count < 16 && part.allSatisfy(\.isLetter)
            if !isWord, !isPublic(part) { add(Secret(part)) }
        }
    }

    public func redact(_ text: String) -> String {
        guard let filter else { return redactOwnValues(text) }
        return redactOwnValues(filter.hidingKnownValues(in: text, with: Self.marker)).withoutURLSecrets
    }

    /// Leaves out the filter, whose short values may equal a key of a JSON document.
    func redactOwnValues(_ text: String) -> String {
        // Known values go first. A pattern might replace only part of one, and the rest would no longer match.
        patterns.redact(known.replacing(in: text, with: Self.marker))
    }
}
