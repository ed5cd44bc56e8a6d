/// Makes untrusted text safe to print, so that it can't move the cursor, hide itself or break a line.
public enum TerminalText {
    /// Sanitizes output; everything that is printed passes through here. Keeps newlines and tabs, and with `styles` also styles that are
    /// reset again. Replaces all other terminal control characters.
    public static func sanitized(_ text: String, styles: Bool) -> String {
        guard !text.utf8.allSatisfy({ (0x20..<0x7F).contains($0) || $0 == 0x0A || $0 == 0x09 }) else { return text }
        var scalars = String.UnicodeScalarView()
        var rest = text.unicodeScalars[...]
        var isStyled = false
        while let scalar = rest.first {
            if styles, scalar == escape, let code = styleCode(rest), isStyled ? code == "0" : startsStyle(code, rest) {
                isStyled.toggle()
                scalars.append(contentsOf: "\u{1B}[\(code)m".unicodeScalars)
                rest = rest.dropFirst(code.count + 3)
            } else {
                scalars.append(scalar != "\n" && scalar != "\t" && isControlCharacter(scalar) ? "\u{FFFD}" : scalar)
                rest = rest.dropFirst()
            }
        }
        return String(scalars)
    }

    /// Returns equivalent JSON in which all terminal control characters are escaped.
    public static func sanitized(json: String) -> String {
        guard !json.utf8.allSatisfy({ (0x20..<0x7F).contains($0) || $0 == 0x0A }) else { return json }
        return json.unicodeScalars.reduce(into: "") { text, scalar in
            if scalar != "\n", isControlCharacter(scalar) {
                for unit in String(scalar).utf16 {
                    let digits = String(unit, radix: 16)
                    text += "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
                }
            } else {
                text.unicodeScalars.append(scalar)
            }
        }
    }

    private static let escape: Unicode.Scalar = "\u{1B}"

    /// The style codes that Slipway's own output uses.
    private static let styleCodes: Set<String> = ["1", "2", "31", "32", "33", "1;31", "1;33"]

    /// Returns the code of the `ESC [ CODE m` sequence at the start of the text.
    private static func styleCode(_ text: Substring.UnicodeScalarView) -> String? {
        let head = text.dropFirst().prefix(6)
        guard head.first == "[", let end = head.firstIndex(of: "m") else { return nil }
        return String(String.UnicodeScalarView(head.dropFirst().prefix(upTo: end)))
    }

    /// Whether the code is a known style and the next escape sequence resets it.
    private static func startsStyle(_ code: String, _ text: Substring.UnicodeScalarView) -> Bool {
        guard styleCodes.contains(code), let next = text.dropFirst().firstIndex(of: escape) else { return false }
        return styleCode(text[next...]) == "0"
    }

    /// Whether a terminal may interpret the character as a command, or not display it.
    public static func isControlCharacter(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.properties.generalCategory {
        case .control, .format, .surrogate, .lineSeparator, .paragraphSeparator, .unassigned: true
        default: false
        }
    }

    /// Replaces control and invisible formatting characters, and turns each tab into a space.
    public static func clean(_ text: some StringProtocol) -> String {
        var scalars = String.UnicodeScalarView()
        for scalar in text.unicodeScalars { scalars.append(scalar == "\t" ? " " : isControlCharacter(scalar) ? "\u{FFFD}" : scalar) }
        return String(scalars)
    }

    /// Returns the text sanitized, truncated and in single quotes.
    public static func quoted(_ text: some StringProtocol) -> String {
        let limit = 60
        // Truncating first could cut off the @ that marks a login.
        let clean = clean(text).withoutURLSecrets
        return clean.count > limit ? "'\(clean.prefix(limit))…'" : "'\(clean)'"
    }

    /// Returns the number of terminal columns that the text occupies.
    public static func width(_ text: some StringProtocol) -> Int {
        text.unicodeScalars.reduce(0) { $0 + width($1) }
    }

    public static func width(_ scalar: Unicode.Scalar) -> Int {
        switch scalar.properties.generalCategory {
        case .nonspacingMark, .enclosingMark: return 0
        default: break
        }
        switch scalar.value {
        case 0x1100...0x115F, 0x2E80...0xA4CF, 0xAC00...0xD7A3, 0xF900...0xFAFF, 0xFE30...0xFE6F, 0xFF00...0xFF60, 0xFFE0...0xFFE6,
            0x1F300...0x1F64F, 0x1F680...0x1F6FF, 0x1F900...0x1F9FF, 0x20000...0x3FFFD:
            return 2
        default: return 1
        }
    }

    /// Returns a count with its noun: `1 error`, `2 errors`.
    public static func counted(_ count: Int, _ noun: String) -> String { "\(count) \(noun)\(count == 1 ? "" : "s")" }

    /// Formats a number of bytes, rounded down: `12 kB`, `340 MB`, `25 GB`.
    public static func size(_ bytes: Int) -> String {
        if bytes < 1_000_000 { return "\(bytes / 1000) kB" }
        return bytes < 10_000_000_000 ? "\(bytes / 1_000_000) MB" : "\(bytes / 1_000_000_000) GB"
    }

    /// Lists the first items and counts the rest, as in `a, b and 3 more`.
    public static func listed(_ items: [String], atMost limit: Int) -> String {
        items.prefix(limit).joined(separator: ", ") + (items.count > limit ? " and \(items.count - limit) more" : "")
    }
}
