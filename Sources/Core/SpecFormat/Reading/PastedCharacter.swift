/// A Unicode lookalike of a YAML character. Web pages, chats and word processors put these into text that users copy.
struct PastedCharacter {
    let scalar: Unicode.Scalar
    /// The column in Unicode scalars, starting at 1.
    let column: Int

    /// Finds the first lookalike in a line, ignoring comments.
    init?(in line: String) {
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

    private static func isLookalike(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.properties.generalCategory {
        case .spaceSeparator: scalar != " "
        case .format, .initialPunctuation, .finalPunctuation: true
        case .dashPunctuation: scalar != "-"
        // Low quotation marks, the minus sign, and the full-width forms of East Asian keyboards.
        default: [0x201A, 0x201E, 0x2212].contains(scalar.value) || (0xFF01...0xFF5E).contains(scalar.value)
        }
    }

    /// A suggestion that names the character, its code point and its column.
    var advice: String {
        let digits = String(scalar.value, radix: 16, uppercase: true)
        let code = "U+" + String(repeating: "0", count: max(0, 4 - digits.count)) + digits
        let name = scalar.properties.name.map { ", \($0.lowercased())" } ?? ""
        return "column \(column) holds \(code)\(name): type a plain character in its place"
    }
}
