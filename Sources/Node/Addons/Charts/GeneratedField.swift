import ClusterModel

/// A text in a chart's objects that differs between two renderings, split into the parts that differ and those that don't.
///
/// One field often mixes both, as a configuration file with a password does. Its other lines have to follow the values.
struct GeneratedField {
    /// A shorter difference is more likely part of a timestamp than a password.
    private static let shortestToken = 4

    private let isBase64: Bool
    private let parts: [(text: String, isGenerated: Bool)]

    var tokens: [String] { parts.filter { $0.isGenerated }.map { $0.text } }

    /// Returns the generated fields of an object, by path.
    static func all(in first: JSONValue, comparedWith second: JSONValue) -> [String: GeneratedField] {
        guard first != second else { return [:] }
        let others = second.leaves.compactMapValues(\.text)
        let differing = first.leaves.compactMapValues(\.text).filter { others[$0.key] != nil && others[$0.key] != $0.value }
        // Templates list a mapping's keys in random order. That moves words around, but brings no new ones.
        var known: Set<String> = []
        for (path, text) in others { known.formUnion(words(first.isBase64(at: path) ? text.base64Decoded ?? text : text)) }
        var fields: [String: GeneratedField] = [:]
        for (path, text) in differing {
            let field = GeneratedField(text, others[path] ?? "", mayBeBase64: first.isBase64(at: path), known: known)
            if !field.tokens.isEmpty { fields[path] = field }
        }
        return fields
    }

    private init(_ first: String, _ second: String, mayBeBase64: Bool, known: Set<String>) {
        let decoded: [String] = mayBeBase64 ? [first, second].compactMap(\.base64Decoded) : []
        let texts = decoded.count == 2 ? decoded : [first, second]
        var pairs = [(texts[0], texts[1])]
        // A password with punctuation splits into other words each time, and then the whole line counts as generated.
        let (left, right) = (Self.words(texts[0]), Self.words(texts[1]))
        let lines = texts.map { $0.split(separator: "\n", omittingEmptySubsequences: false).flatMap { [String($0), "\n"] }.dropLast() }
        if left.count == right.count, zip(left, right).allSatisfy({ $0 == $1 || Self.isWord($0) && Self.isWord($1) }) {
            pairs = Array(zip(left, right))
        } else if lines[0].count == lines[1].count {
            pairs = Array(zip(lines[0], lines[1]))
        }
        isBase64 = decoded.count == 2
        parts = pairs.map { own, other in
            (text: own, isGenerated: own != other && own.utf8.count >= Self.shortestToken && !known.isSuperset(of: Self.words(own)))
        }
    }

    /// Returns the field's text with other tokens.
    func text(replacing token: (String) -> String) -> String {
        let text = parts.map { $0.isGenerated ? token($0.text) : $0.text }.joined()
        return isBase64 ? text.base64Encoded : text
    }

    private static let wordBytes = Set("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+/_$.-".utf8)

    private static func isWord(_ text: String) -> Bool { text.utf8.first.map(wordBytes.contains) == true }

    /// Splits a text into words and what is between them. A PEM block is one word, and Base64 includes its padding.
    private static func words(_ text: String) -> [String] {
        let (bytes, begin, end) = (Array(text.utf8), Array("-----BEGIN ".utf8), Array("-----END ".utf8))
        var words: [String] = []
        var start = 0
        while start < bytes.count {
            let isWord = wordBytes.contains(bytes[start])
            var stop = bytes[start...].firstIndex { wordBytes.contains($0) != isWord } ?? bytes.count
            if bytes[start...].starts(with: begin), let last = bytes[start...].firstRange(of: end),
                let dashes = bytes[last.upperBound...].firstRange(of: begin.prefix(5))
            {
                stop = dashes.upperBound
            } else if isWord {
                let padded = bytes[stop...].firstIndex { $0 != UInt8(ascii: "=") } ?? bytes.count
                if padded == bytes.count || !wordBytes.contains(bytes[padded]) { stop = padded }
            }
            words.append(String(decoding: bytes[start..<stop], as: UTF8.self))
            start = stop
        }
        return words
    }
}
