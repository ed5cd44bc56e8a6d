public import ClusterModel

/// A Unicode lookalike of a YAML character. Web pages, chats and word processors put these into text that users copy.
public struct PastedCharacter {
    let scalar: Unicode.Scalar
    /// The column in Unicode scalars, starting at 1.
    public let column: Int

    /// Finds the first lookalike in a line, ignoring comments.
    public init?(in line: String) {
        var previous: Unicode.Scalar = " "
        for (index, scalar) in line.unicodeScalars.enumerated() {
            if scalar == "#", previous == " " { return nil }
            if Self.isLookalike(scalar) {
                self.scalar = scalar
                column = index + 1
                return
            }
            previous = scalar
        }
        return nil
    }

    /// Finds an invisible lookalike in the line before a syntax error. The parser takes that line for text, and fails only on the next one.
    /// - Parameter line: The error's line, starting at 1, like the result's.
    public static func before(line: Int, of lines: [String]) -> (line: Int, character: PastedCharacter)? {
        guard let index = lines.prefix(max(line - 1, 0)).lastIndex(where: { !$0.allSatisfy(\.isWhitespace) }),
            let found = PastedCharacter(in: lines[index]), [.spaceSeparator, .format].contains(found.scalar.properties.generalCategory)
        else { return nil }
        return (index + 1, found)
    }

    /// Finds the first key whose colon is followed by a lookalike of a space. YAML reads such a line as text, so an error appears elsewhere.
    /// - Returns: the line, starting at 1, and the character.
    static func afterKey(in lines: some Sequence<some StringProtocol>) -> (line: Int, character: PastedCharacter)? {
        for (index, line) in lines.enumerated() where !line.utf8.allSatisfy({ $0 < 0x80 }) {
            guard let found = PastedCharacter(in: String(line)), found.scalar.properties.generalCategory == .spaceSeparator else {
                continue
            }
            let key = String(line).unicodeScalars.prefix(found.column - 1).drop { $0 == " " || $0 == "-" }
            if key.last == ":", !key.contains(" ") { return (index + 1, found) }
        }
        return nil
    }

    private static func isLookalike(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.properties.generalCategory {
        case .spaceSeparator: scalar != " "
        case .format, .initialPunctuation, .finalPunctuation: true
        case .dashPunctuation: scalar != "-"
        // Low quotation marks, the minus sign, and the full-width forms of East Asian keyboards.
        default: [0x201A, 0x201E, 0x2212].contains(scalar.value) || (0xFF01...0xFF5E).contains(scalar.value)
        }
    }

    /// The character's code point and name.
    public var title: String {
        let digits = String(scalar.value, radix: 16, uppercase: true)
        let code = "U+" + String(repeating: "0", count: max(0, 4 - digits.count)) + digits
        let name = scalar.properties.name.map { ", \($0.lowercased())" } ?? ""
        return code + name
    }

    /// A suggestion that names the character and its column.
    public var advice: Advice { "column \(column) holds \(title): type a plain character in its place" }
}
