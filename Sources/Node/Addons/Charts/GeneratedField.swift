import ClusterModel

/// A text in a chart's objects that differs between two renderings, split into the parts that differ and those that don't.
///
/// One field often mixes both, as a configuration file with a password does. Its other lines have to follow the values.
struct GeneratedField {
    /// A shorter difference is more likely part of a timestamp than a password.
    private static let shortestToken = 4

    /// A generated text in the first and the second rendering.
    struct Token: Hashable {
        let text: String
        let other: String
    }

    private enum Part {
        case fixed(String)
        case generated(Token)
        case base64([Part])
    }

    private let parts: [Part]

    var pairs: [Token] { Self.tokens(in: parts) }
    var tokens: [String] { pairs.map(\.text) }

    /// Returns the generated fields of an object, by path.
    /// - Parameter passwords: The chart's passwords, shortest first. They are recognized even in the middle of a word.
    static func all(in first: JSONValue, comparedWith second: JSONValue, passwords: [Token] = []) -> [String: GeneratedField] {
        guard first != second else { return [:] }
        let others = second.leaves.compactMapValues(\.text)
        let differing = first.leaves.compactMapValues(\.text).filter { others[$0.key] != nil && others[$0.key] != $0.value }
        // Templates list a mapping's keys in random order. That moves words around, but brings no new ones.
        var known: Set<String> = []
        for (path, text) in others { known.formUnion(words(first.isBase64(at: path) ? text.base64Decoded ?? text : text)) }
        let splitter = Splitter(known: known, passwords: passwords)
        var fields: [String: GeneratedField] = [:]
        for (path, text) in differing {
            let other = others[path] ?? ""
            let field: GeneratedField
            if first.isBase64(at: path), let left = text.base64Decoded, let right = other.base64Decoded {
                let isPIN = (1..<shortestToken).contains(left.utf8.count) && !known.contains(left)
                field = GeneratedField(parts: [.base64(isPIN ? [.generated(Token(text: left, other: right))] : splitter.parts(left, right))]
                )
            } else {
                field = GeneratedField(parts: splitter.parts(text, other))
            }
            if !field.tokens.isEmpty { fields[path] = field }
        }
        return fields
    }

    /// Returns the field's text with other tokens.
    func text(replacing token: (String) -> String) -> String { Self.text(of: parts, replacing: token) }

    private static func text(of parts: [Part], replacing token: (String) -> String) -> String {
        var result = ""
        for part in parts {
            switch part {
            case .fixed(let fixed): result += fixed
            case .generated(let pair): result += token(pair.text)
            case .base64(let inner): result += text(of: inner, replacing: token).base64Encoded
            }
        }
        return result
    }

    private static func tokens(in parts: [Part]) -> [Token] {
        parts.flatMap { part -> [Token] in
            switch part {
            case .fixed: []
            case .generated(let pair): [pair]
            case .base64(let inner): tokens(in: inner)
            }
        }
    }

    private struct Splitter {
        let known: Set<String>
        let passwords: [Token]

        func parts(_ first: String, _ second: String) -> [Part] {
            var pairs = [(first, second)]
            // A password with punctuation splits into other words each time, and then lines are compared instead.
            let left = words(first)
            let right = words(second)
            let lines = [first, second].map { text in
                text.split(separator: "\n", omittingEmptySubsequences: false).flatMap { [String($0), "\n"] }.dropLast()
            }
            if left.count == right.count, zip(left, right).allSatisfy({ $0 == $1 || isWord($0) && isWord($1) }) {
                pairs = Array(zip(left, right))
            } else if lines[0].count == lines[1].count {
                pairs = Array(zip(lines[0], lines[1]))
            }
            return pairs.flatMap { own, other -> [Part] in
                let isGenerated = own != other && own.utf8.count >= shortestToken && !known.isSuperset(of: words(own))
                return isGenerated ? narrowed(own, other) : [.fixed(own)]
            }
        }

        /// Separates the generated data in a word or line from the text around it.
        private func narrowed(_ own: String, _ other: String) -> [Part] {
            guard own != other, !own.isEmpty else { return [.fixed(own)] }
            let whole = [Part.generated(Token(text: own, other: other))]
            guard GeneratedData.Kind(own) == .password else { return whole }
            for password in passwords where password.text != own {
                guard let left = own.firstRange(of: password.text), let right = other.firstRange(of: password.other) else { continue }
                let before = narrowed(String(own[..<left.lowerBound]), String(other[..<right.lowerBound]))
                return before + [.generated(password)] + narrowed(String(own[left.upperBound...]), String(other[right.upperBound...]))
            }
            if let left = printable(own), let right = printable(other) {
                let inner = parts(left, right)
                if inner.count > 1, !GeneratedField.tokens(in: inner).isEmpty { return [.base64(inner)] }
            }
            let head = sharedLength(Array(own), Array(other))
            let tail = sharedLength(own.dropFirst(head).reversed(), other.dropFirst(head).reversed())
            guard head + tail > 0 else { return whole }
            let middle = narrowed(String(own.dropFirst(head).dropLast(tail)), String(other.dropFirst(head).dropLast(tail)))
            return [.fixed(String(own.prefix(head)))] + middle + [.fixed(String(own.suffix(tail)))]
        }

        /// Returns the text that a word is the Base64 of. A random word practically never decodes to printable text.
        private func printable(_ word: String) -> String? {
            guard let text = word.base64Decoded, text.base64Encoded == word else { return nil }
            return text.utf8.allSatisfy { (32..<127).contains($0) || $0 == 9 || $0 == 10 } ? text : nil
        }

        /// Returns the length of the common beginning, up to the separator after its last word. Random texts often begin with the same
        /// character, but hardly ever with the same word and separator.
        private func sharedLength(_ left: [Character], _ right: [Character]) -> Int {
            func isSeparator(_ character: Character) -> Bool { !character.isLetter && !character.isNumber && !"+/%".contains(character) }
            let common = zip(left, right).prefix { $0 == $1 }.count
            let last = (0..<common).last { $0 > 0 && isSeparator(left[$0]) && !isSeparator(left[$0 - 1]) }
            return last.map { $0 + 1 } ?? 0
        }
    }

    private static let wordBytes = Set("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+/_$.-%~".utf8)

    private static func isWord(_ text: String) -> Bool { text.utf8.first.map(wordBytes.contains) == true }

    /// Splits a text into words and what is between them. A PEM block is one word, and Base64 includes its padding.
    private static func words(_ text: String) -> [String] {
        let bytes = Array(text.utf8)
        let begin = Array("-----BEGIN ".utf8)
        let end = Array("-----END ".utf8)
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
