import Foundation

extension String {
    /// A message of Kubernetes or Helm without the values that it rejects. This also covers values that no filter knows, because a chart
    /// has derived them.
    public var withoutRejectedValues: String {
        let end = firstMatch(of: /expected [a-z ()]+(, got )/)?.1.startIndex ?? endIndex
        return String(self[..<end]).withoutGoValues
    }

    /// Returns a response of the API without the values of the request.
    public func withoutValues(_ values: Set<String>) -> String {
        var known = KnownValues()
        for value in values { known.insert(Secret(value)) }
        return known.replacing(in: withoutRejectedValues, with: SecretFilter.marker)
    }

    /// The text without the values that follow the phrases of Kubernetes' validation, and without Go's maps.
    var withoutGoValues: String {
        var text = self
        for marker in ["Invalid value: ", "Unsupported value: ", "Duplicate value: ", "Not found: ", "map["] {
            var done = ""
            var rest = text[...]
            while let range = rest.range(of: marker) {
                let start = marker == "map[" ? range.lowerBound : range.upperBound
                done += rest[..<start] + SecretFilter.marker
                rest = rest[start...].droppingGoValue
            }
            text = done + rest
        }
        return text
    }
}

extension Substring {
    /// The rest after a value as Go prints it: a quoted string, a word, or anything in brackets. Empty if the value was cut off.
    fileprivate var droppingGoValue: Substring {
        var depth = 0
        var isQuoted = false
        var isEscaped = false
        for index in indices {
            let character = self[index]
            if isQuoted {
                isQuoted = isEscaped || character != "\""
                isEscaped = !isEscaped && character == "\\"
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
