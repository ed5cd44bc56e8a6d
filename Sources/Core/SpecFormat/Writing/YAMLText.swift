import Addons
import ClusterModel
import Yams

/// Text as a YAML scalar, quoted only where it would be read as something else.
enum YAMLText {
    static func scalar(_ text: String) -> String {
        if isPlain(text) { return text }
        let isPrintable = text.unicodeScalars.allSatisfy { $0.value >= 0x20 && $0.value < 0x7F }
        return isPrintable ? "'\(text.replacing("'", with: "''"))'" : doubleQuoted(text)
    }

    /// True when every YAML parser, of 1.1 or 1.2, reads the text as this very string.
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

    private static func doubleQuoted(_ text: String) -> String { "\"\(escaped(text))\"" }

    /// What stands for a text between double quotes.
    static func escaped(_ text: some StringProtocol) -> String {
        var quoted = ""
        for scalar in text.unicodeScalars {
            if let escape = escape(scalar) {
                quoted += escape
            } else if isPlainlyPrinted(scalar), scalar == " " || scalar.properties.generalCategory != .spaceSeparator {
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

    /// Whether YAML takes a character as it is, and every terminal and editor shows it and leaves it alone.
    static func isPlainlyPrinted(_ scalar: Unicode.Scalar) -> Bool {
        scalar.value < 0x7F ? scalar.value >= 0x20 : !TerminalText.isCommand(scalar)
    }

    /// What stands in double quotes for a character that may not stand there itself, as most languages have it.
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
