import Addons
import ClusterModel
import Yams

/// Formats text as a YAML scalar, quoted only if it would otherwise be read as something else.
enum YAMLText {
    static func scalar(_ text: String) -> String {
        if isPlain(text) { return text }
        let isPrintable = text.unicodeScalars.allSatisfy { $0.value >= 0x20 && $0.value < 0x7F }
        return isPrintable ? "'\(text.replacing("'", with: "''"))'" : doubleQuoted(text)
    }

    /// Whether every YAML 1.1 or 1.2 parser reads the unquoted text as exactly this string.
    private static func isPlain(_ text: String) -> Bool {
        guard let first = text.unicodeScalars.first, !"-?:,[]{}#&*!|>'\"%@`=".unicodeScalars.contains(first), first != " ",
            text.last != " ",
            text.unicodeScalars.allSatisfy({ $0.value >= 0x20 && $0.value < 0x7F }), !text.contains(": "), !text.contains(" #"),
            !text.hasSuffix(":"), !text.hasPrefix("...")
        else { return false }
        let words = ["y", "n", "yes", "no", "on", "off", "true", "false", "null", "~"]
        guard !words.contains(text.lowercased()), KubernetesScalar.value(text) == .string(text) else { return false }
        return Resolver.default.resolveTag(of: Node(text)) == .str
    }

    static func doubleQuoted(_ text: String) -> String { "\"\(escaped(text))\"" }

    /// Escapes a text for use between double quotes.
    static func escaped(_ text: some StringProtocol) -> String {
        var quoted = ""
        for scalar in text.unicodeScalars {
            if let escape = escape(scalar) {
                quoted += escape
            } else if isPrintableUnescaped(scalar), scalar == " " || scalar.properties.generalCategory != .spaceSeparator {
                quoted.unicodeScalars.append(scalar)
            } else {
                let digits = String(scalar.value, radix: 16, uppercase: true)
                let length = scalar.value <= 0xFF ? 2 : scalar.value <= 0xFFFF ? 4 : 8
                let letter = length == 2 ? "x" : length == 4 ? "u" : "U"
                quoted += "\\\(letter)\(String(repeating: "0", count: length - digits.count))\(digits)"
            }
        }
        return quoted
    }

    /// Whether YAML accepts the character unescaped, and every terminal and editor displays and preserves it.
    static func isPrintableUnescaped(_ scalar: Unicode.Scalar) -> Bool {
        scalar.value < 0x7F ? scalar.value >= 0x20 : !TerminalText.isControlCharacter(scalar)
    }

    /// Returns the backslash escape that most languages share for this character, if it has one.
    static func escape(_ scalar: Unicode.Scalar) -> String? {
        switch scalar {
        case "\"": "\\\""
        case "\\": "\\\\"
        case "\n": "\\n"
        case "\t": "\\t"
        case "\r": "\\r"
        default: nil
        }
    }
}
