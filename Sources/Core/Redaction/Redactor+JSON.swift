import ClusterModel
import Foundation

extension Redactor {
    /// In Slipway's own documents, these identify a request to the cloud or an etcd cluster. They grant no access.
    private static let publicNames = ["token", Tag.token]

    /// Returns a copy of the value with every string in it redacted.
    /// - Parameter fixed: the members whose values begin with a word of Slipway's, which must decode even if a secret equals that word.
    public func redact<Value: Codable>(value: Value, fixed: Set<String> = []) throws -> Value {
        try JSONDecoder().decode(Value.self, from: Data(redact(json: Array(JSONEncoder().encode(value)), fixed: fixed)))
    }

    /// Redacts each string of a JSON document separately, so the result is still valid and its numbers keep their precision.
    public func redact(json: [UInt8], fixed: Set<String> = []) throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .withoutEscapingSlashes
        // The documents of a large cluster repeat the same keys and values for each machine.
        var cache: [Bool: [String: String]] = [:]
        var result: [UInt8] = []
        var position = 0
        var previous = ""
        for literal in JSONStringLiteral.all(in: json) {
            let range = literal.range
            let text = literal.text
            let separator = json[position..<range.lowerBound]
            let isMemberValue = separator.elementsEqual(":".utf8) || separator.elementsEqual(" : ".utf8)
            let isSecret = isMemberValue && !Self.publicNames.contains(previous) && patterns.isSecret(name: previous, value: text)
            let word = isMemberValue && fixed.contains(previous) ? text.prefix { $0 != "/" } : ""
            let rest = String(text.dropFirst(word.count))
            let shown = cache[literal.isKey]?[rest] ?? (literal.isKey ? redactOwnValues(rest) : redact(rest))
            cache[literal.isKey, default: [:]][rest] = shown
            let redacted = isSecret ? Self.marker : word + shown
            result += separator
            if redacted == text { result += json[range] } else { result += try encoder.encode(redacted) }
            position = range.upperBound
            previous = text
        }
        return result + json[position...]
    }
}
