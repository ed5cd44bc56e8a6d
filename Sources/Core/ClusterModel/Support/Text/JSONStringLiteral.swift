import Foundation

/// A string in the text of a JSON document. Replacing only these leaves the document valid, and its numbers keep their precision.
public struct JSONStringLiteral: Sendable {
    /// The position, including the quotation marks.
    public let range: Range<Int>
    public let text: String
    public let isKey: Bool

    public static func all(in json: [UInt8]) -> [JSONStringLiteral] {
        let quote = UInt8(ascii: "\"")
        let backslash = UInt8(ascii: "\\")
        var literals: [JSONStringLiteral] = []
        var start: Int?
        var index = 0
        while index < json.count {
            if json[index] == backslash {
                index += 1
            } else if json[index] == quote, let opening = start {
                literals.append(JSONStringLiteral(at: opening..<index + 1, in: json))
                start = nil
            } else if json[index] == quote {
                start = index
            }
            index += 1
        }
        return literals
    }

    private init(at range: Range<Int>, in json: [UInt8]) {
        let content = json[range].dropFirst().dropLast()
        let unescaped = content.contains(UInt8(ascii: "\\")) ? try? JSONDecoder().decode(String.self, from: Data(json[range])) : nil
        self.range = range
        text = unescaped ?? String(decoding: content, as: UTF8.self)
        isKey = json[range.upperBound...].first { $0 != UInt8(ascii: " ") } == UInt8(ascii: ":")
    }
}
