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
        let decoder = JSONDecoder()
        let encoder = JSONEncoder()
        encoder.outputFormatting = .withoutEscapingSlashes
        // The documents of a large cluster repeat the same strings for each machine.
        var cache: [String: String] = [:]
        var result: [UInt8] = []
        var position = 0
        var previous = ""
        for range in Self.stringLiterals(in: json) {
            let text = try decoder.decode(String.self, from: Data(json[range]))
            let separator = json[position..<range.lowerBound]
            let isMemberValue = separator.elementsEqual(":".utf8) || separator.elementsEqual(" : ".utf8)
            let isSecret = isMemberValue && !Self.publicNames.contains(previous) && patterns.isSecret(name: previous, value: text)
            let word = isMemberValue && fixed.contains(previous) ? text.prefix { $0 != "/" } : ""
            let rest = String(text.dropFirst(word.count))
            let redacted = isSecret ? Self.marker : word + (cache[rest] ?? redact(rest))
            if !isSecret, word.isEmpty { cache[text] = redacted }
            result += separator
            if redacted == text { result += json[range] } else { result += try encoder.encode(redacted) }
            (position, previous) = (range.upperBound, text)
        }
        return result + json[position...]
    }

    /// Returns the ranges of the string literals, including their quotation marks.
    private static func stringLiterals(in json: [UInt8]) -> [Range<Int>] {
        let (quote, backslash) = (UInt8(ascii: "\""), UInt8(ascii: "\\"))
        var ranges: [Range<Int>] = []
        var start: Int?
        var index = 0
        while index < json.count {
            if json[index] == backslash {
                index += 1
            } else if json[index] == quote, let opening = start {
                ranges.append(opening..<index + 1)
                start = nil
            } else if json[index] == quote {
                start = index
            }
            index += 1
        }
        return ranges
    }
}
