/// A character that looks like one of YAML's and is none: web pages, chats and word processors put them into what people copy.
struct PastedCharacter {
    let scalar: Unicode.Scalar
    /// From 1, in Unicode scalars.
    let column: Int

    /// The first one of a line, comments aside.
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
        // Low quotation marks, the minus sign, and the wide letters of East Asian keyboards.
        default: [0x201A, 0x201E, 0x2212].contains(scalar.value) || (0xFF01...0xFF5E).contains(scalar.value)
        }
    }

    /// As `column 3 holds U+00A0, no-break space: type a plain one`.
    var advice: String {
        let digits = String(scalar.value, radix: 16, uppercase: true)
        let code = "U+" + String(repeating: "0", count: max(0, 4 - digits.count)) + digits
        let name = scalar.properties.name.map { ", \($0.lowercased())" } ?? ""
        return "column \(column) holds \(code)\(name): type a plain character in its place"
    }
}
