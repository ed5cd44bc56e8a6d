import Foundation
import Synchronization

/// The secrets that a command has seen. It learns them where they enter the program, and removes them where text leaves it, so the code
/// in between needs to know nothing about them.
public final class SecretFilter: Sendable {
    public static let marker = "<secret>"
    /// The fields of a document that hold one of Slipway's own words, which scripts compare.
    public static let fixedFields: Set<String> = ["apiVersion", "kind", "outcome"]

    private struct Contents {
        var known = KnownValues()
        /// The hashes of what has been added, because a command reads the same secrets many times.
        var added: Set<Int> = []
        /// The names that aren't secret, one in each line.
        var publicNames = Data()
        var listedNames: Set<String> = []
        /// Most commands never print a secret, so names are listed only once a value has been found.
        var unlistedNames: [String: @Sendable () -> [String]] = [:]
        var isPublic: [String: Bool] = [:]
    }

    private let contents = Mutex(Contents())

    public init() {}

    // MARK: Learning

    /// Hides the value from now on, unless it is one of the `CommonValues` or a part of a public name.
    public func add(_ secret: Secret) {
        guard !CommonValues.contains(secret.revealText()), isNew(secret, as: "value") else { return }
        contents.withLock { $0.known.insert(secret) }
    }

    /// Adds a secret that was just read, and returns it.
    public func adding(_ secret: Secret) -> Secret {
        add(secret)
        return secret
    }

    /// Adds every value of a chart, because any of them may be a password, whatever its key is called.
    public func add(values: JSONValue) { add(texts: values.scalarTexts) }

    public func add(texts: some Sequence<String>) {
        for text in texts {
            add(Secret(text))
            // A program that connects to a URL may quote only its password.
            guard text.utf8.contains(UInt8(ascii: "@")) else { continue }
            for match in text.matches(of: /:\/\/[^\s:\/@]*:([^\s@]+)@/) { add(Secret(String(match.1))) }
        }
    }

    /// Returns true the first time that it is called with these arguments, so that a caller can skip parsing a secret again.
    public func isNew(_ secret: Secret, as kind: String) -> Bool {
        var hasher = Hasher()
        hasher.combine(kind)
        secret.reveal().withUnsafeBytes { hasher.combine(bytes: $0) }
        let hash = hasher.finalize()
        return contents.withLock { $0.added.insert(hash).inserted }
    }

    /// Keeps these names readable, even if a secret repeats one, as a chart's values repeat a cluster's name or region.
    /// - Parameter source: identifies the list. It replaces an earlier list from the same source, unless that was needed already.
    public func addPublicNames(from source: String, _ names: @escaping @Sendable () -> [String]) {
        contents.withLock { $0.unlistedNames[source] = names }
    }

    /// Keeps the names in a document that the store holds unencrypted. Scripts and files may have passwords, so only single words count.
    public func addPublicNames(from source: String, in document: some Encodable & Sendable) {
        addPublicNames(from: source) {
            let value = try? JSONDecoder().decode(JSONValue.self, from: JSONEncoder().encode(document))
            return (value?.scalarTexts ?? []).filter { !$0.contains(where: \.isWhitespace) && $0.withoutURLSecrets == $0 }
        }
    }

    // MARK: Hiding

    /// Returns the text without known secrets, and without the logins and queries of URLs.
    public func hiding(_ text: String) -> String { hidingKnownValues(in: text, with: Self.marker).withoutURLSecrets }

    public func hidingKnownValues(in text: String, with marker: String) -> String {
        contents.withLock(\.known).replacing(in: text, with: marker, unless: isPublic)
    }

    /// Filters each string of a JSON document separately. Keys, numbers and the layout stay as they are.
    public func hiding(json: String) -> String {
        let bytes = Array(json.utf8)
        let encoder = JSONEncoder()
        encoder.outputFormatting = .withoutEscapingSlashes
        var result: [UInt8] = []
        var position = 0
        let literals = JSONStringLiteral.all(in: bytes)
        for (index, literal) in literals.enumerated() where !literal.isKey {
            if index > 0, literals[index - 1].isKey, Self.fixedFields.contains(literals[index - 1].text) { continue }
            let hidden = hiding(literal.text)
            guard hidden != literal.text else { continue }
            let encoded = (try? encoder.encode(hidden)) ?? Data("\"\(Self.marker)\"".utf8)
            result += bytes[position..<literal.range.lowerBound] + encoded
            position = literal.range.upperBound
        }
        return position == 0 ? json : TerminalText.sanitized(json: String(decoding: result + bytes[position...], as: UTF8.self))
    }

    public func hiding(_ advice: Advice) -> Advice {
        let text = hiding(advice.text)
        return text == advice.text ? advice : Advice(text: text, commands: advice.commands)
    }

    public func hiding(_ error: SlipwayError) -> SlipwayError {
        var error = error
        error.doing = hiding(error.doing)
        error.cause = hiding(error.cause.withoutGoValues)
        error.events = error.events.map { hiding($0.withoutGoValues) }
        error.log = error.log.map { hiding($0) }
        error.hint = error.hint.map { hiding($0) }
        return error
    }

    public func hiding(_ event: RunEvent) -> RunEvent {
        var event = event
        event.message = hiding(event.message.withoutGoValues)
        event.advice = event.advice.map { hiding($0) }
        return event
    }

    private func isPublic(_ value: String) -> Bool {
        contents.withLock { contents in
            for name in contents.unlistedNames.values.flatMap({ $0() }) where contents.listedNames.insert(name).inserted {
                contents.publicNames += Data("\(name)\n".utf8)
                contents.isPublic = [:]
            }
            contents.unlistedNames = [:]
            if let answer = contents.isPublic[value] { return answer }
            let answer = CommonValues.contains(value) || contents.publicNames.range(of: Data(value.utf8)) != nil
            contents.isPublic[value] = answer
            return answer
        }
    }
}
