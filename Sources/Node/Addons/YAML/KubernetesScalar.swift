public import ClusterModel
import Foundation

/// Interprets plain scalars as kubectl does: go-yaml's YAML 1.1, without base-60 numbers or timestamps, mapped to JSON types.
/// <https://pkg.go.dev/sigs.k8s.io/yaml>
public enum KubernetesScalar {
    /// Returns nil for infinity and NaN, which JSON can't represent.
    public static func value(_ text: String) -> JSONValue? {
        guard let first = text.utf8.first else { return .null }
        switch first {
        case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "+"), UInt8(ascii: "-"), UInt8(ascii: "."): return number(text)
        default: return words[text] ?? .string(text)
        }
    }

    private static let words: [String: JSONValue] = {
        var words: [String: JSONValue] = ["~": .null]
        for (group, value) in [
            (["y", "yes", "true", "on"], JSONValue.bool(true)), (["n", "no", "false", "off"], .bool(false)), (["null"], .null),
        ] {
            for word in group {
                for form in [word, word.capitalized, word.uppercased()] { words[form] = value }
            }
        }
        return words
    }()

    private static let noNumbers: Set<String> = [
        ".nan", ".NaN", ".NAN", ".inf", ".Inf", ".INF", "+.inf", "+.Inf", "+.INF", "-.inf", "-.Inf", "-.INF",
    ]

    private static func number(_ text: String) -> JSONValue? {
        if noNumbers.contains(text) { return nil }
        // In a number that starts with a point, underscores are allowed only between digits.
        let isOdd = text.hasPrefix(".") && text.contains(/[^0-9]_|_[^0-9]|_$/)
        let digits = isOdd || !text.utf8.contains(UInt8(ascii: "_")) ? text : text.replacing("_", with: "")
        if let integer = integer(digits) { return integer }
        guard hasOnlyDecimalCharacters(digits), let number = Double(digits), number.isFinite else { return .string(text) }
        return .double(number)
    }

    /// Parses forms such as `0x1F`, `0b11`, `0o17`, `017` and `17`, with an optional sign.
    private static func integer(_ text: String) -> JSONValue? {
        let isNegative = text.hasPrefix("-")
        let body = isNegative || text.hasPrefix("+") ? text.dropFirst() : text[...]
        let radixes: [(prefix: String, radix: Int)] = [("0x", 16), ("0b", 2), ("0o", 8), ("0", 8)]
        let (prefix, radix) = radixes.first { body.count > $0.prefix.count && body.lowercased().hasPrefix($0.prefix) } ?? ("", 10)
        let digits = body.dropFirst(prefix.count)
        guard let first = digits.utf8.first, first != UInt8(ascii: "+"), first != UInt8(ascii: "-") else { return nil }
        if let number = Int((isNegative ? "-" : "") + digits, radix: radix) { return .int(number) }
        // Kubernetes stores integers beyond the signed 64-bit range as floating point.
        return isNegative ? nil : UInt(digits, radix: radix).map { .double(Double($0)) }
    }

    /// Rules out the other forms that `Double` parses, such as hexadecimal numbers and `nan`.
    private static func hasOnlyDecimalCharacters(_ text: String) -> Bool {
        text.utf8.allSatisfy { "0123456789+-.eE".utf8.contains($0) }
    }

    /// Converts a mapping key to a string, as JSON requires. Returns nil if the value can't be a key.
    static func key(_ value: JSONValue) -> String? {
        switch value {
        case .string(let text): text
        case .int(let number): String(number)
        case .bool(let flag): flag ? "true" : "false"
        case .double(let number): floatingPoint(Float(number))
        case .null, .array, .object: nil
        }
    }

    /// Formats like Go's `%g`: the shortest unambiguous digits, with an exponent from one million up.
    private static func floatingPoint(_ number: Float) -> String {
        guard number.isFinite else { return number < 0 ? "-.inf" : ".inf" }
        let text = "\(number)"
        if text.contains("e") { return text }
        let plain = text.hasSuffix(".0") ? String(text.dropLast(2)) : text
        guard number.magnitude >= 1_000_000 else { return plain }
        let parts = plain.drop { $0 == "-" }.split(separator: ".")
        var digits = parts.joined()
        while digits.last == "0" { digits.removeLast() }
        let first = digits.prefix(1)
        let rest = digits.dropFirst()
        let exponent = parts[0].count - 1
        return "\(number < 0 ? "-" : "")\(first)\(rest.isEmpty ? "" : ".\(rest)")e+\(exponent < 10 ? "0" : "")\(exponent)"
    }
}
