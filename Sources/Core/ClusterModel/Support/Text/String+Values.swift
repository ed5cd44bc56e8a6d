import Foundation

extension String {
    /// Returns another program's message without the values that it quotes. Any value may be a password, whatever its key is called.
    ///
    /// Values are removed where Kubernetes and Go print them, which also covers those that a chart has derived. `values` are removed
    /// wherever else they appear.
    public func withoutValues(_ values: Set<String>) -> String {
        var text = self
        if let match = text.firstMatch(of: /expected [a-z ()]+(, got )/) { text = String(text[..<match.1.startIndex]) }
        for marker in ["Invalid value: ", "Unsupported value: ", "Duplicate value: ", "Not found: ", "map["] {
            var (done, rest) = ("", text[...])
            while let range = rest.range(of: marker) {
                let start = marker == "map[" ? range.lowerBound : range.upperBound
                done += rest[..<start] + Self.placeholder
                rest = rest[start...].droppingGoValue
            }
            text = done + rest
        }
        // Shorter texts are parts of too many words and numbers.
        let quoted = values.filter { $0.utf8.count >= 4 }.flatMap(\.quotedForms).filter { text.range(of: $0) != nil }
        // The longest go first, because they may contain the others.
        return quoted.sorted { ($0.utf8.count, $0) > ($1.utf8.count, $1) }.reduce(text) { $0.hiding($1) }
    }

    private static let placeholder = "<secret>"

    private var quotedForms: [String] {
        let lines = split(whereSeparator: \.isNewline).map { $0.trimmingCharacters(in: .whitespaces) }.filter { $0.utf8.count >= 8 }
        return [
            self, uppercased(), lowercased(), Data(utf8).base64EncodedString(), replacing("\\", with: "\\\\").replacing("\"", with: "\\\""),
        ] + lines
    }

    /// A short value is hidden only as a whole word.
    private func hiding(_ value: String) -> String {
        func isInWord(_ character: Character?) -> Bool { character.map { $0.isLetter || $0.isNumber } ?? false }
        let parts = components(separatedBy: value)
        return parts.dropFirst().reduce(parts.first ?? "") { text, next in
            text + (value.utf8.count < 8 && (isInWord(text.last) || isInWord(next.first)) ? value : Self.placeholder) + next
        }
    }
}

extension Substring {
    /// The rest after a value as Go prints it: a quoted string, a word, or anything in brackets. Empty if the value was cut off.
    fileprivate var droppingGoValue: Substring {
        var (depth, isQuoted, isEscaped) = (0, false, false)
        for index in indices {
            let character = self[index]
            if isQuoted {
                (isQuoted, isEscaped) = (isEscaped || character != "\"", !isEscaped && character == "\\")
            } else if character == "\"" {
                isQuoted = true
            } else if "{[(".contains(character) {
                depth += 1
            } else if depth > 0 {
                if "}])".contains(character) { depth -= 1 }
            } else if ":,;]".contains(character) || character.isWhitespace && !self[self.index(after: index)...].hasPrefix("{") {
                return self[index...]
            }
        }
        return ""
    }
}

extension JSONValue {
    /// The strings and numbers at any depth, as text.
    public var scalarTexts: Set<String> {
        switch self {
        case .string(let text): [text]
        case .int(let number): ["\(number)"]
        case .double(let number): ["\(number)"]
        case .array(let elements): elements.reduce(into: []) { $0.formUnion($1.scalarTexts) }
        case .object(let members): members.values.reduce(into: []) { $0.formUnion($1.scalarTexts) }
        case .null, .bool: []
        }
    }

    /// The texts that identify a Kubernetes object. Plans show them, so hiding them would only garble a message.
    public var identifyingTexts: Set<String> {
        Set([self["apiVersion"], self["kind"], self["metadata"]?["name"], self["metadata"]?["namespace"]].compactMap { $0?.text })
    }
}
