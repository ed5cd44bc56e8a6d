/// Converts JSON for the YAML parser. Most JSON is valid YAML, with three exceptions: surrogate pair escapes for characters beyond
/// U+FFFF, characters that only YAML must escape, and several values in a row without a document separator.
public enum JSONText {
    /// Returns each top-level value as YAML, or nil if the text isn't a JSON object or array.
    public static func values(_ text: String) -> [String]? {
        guard isJSON(text) else { return nil }
        let bytes = Array(text.utf8)
        var values: [String] = []
        var value: [UInt8] = []
        var depth = 0
        var isQuoted = false
        var place = 0
        while place < bytes.count {
            let byte = bytes[place]
            switch byte {
            case UInt8(ascii: "\\") where isQuoted:
                if let (character, length) = beyondBMP(bytes[place...]) {
                    value += Array(String(character).utf8)
                    place += length
                } else {
                    value += bytes[place..<min(place + 2, bytes.count)]
                    place += 2
                }
                continue
            case 0x7F... where isQuoted:
                guard let (escape, length) = escape(forFirstOf: bytes[place...]) else { break }
                value += escape.utf8
                place += length
                continue
            case UInt8(ascii: "\""): isQuoted.toggle()
            case UInt8(ascii: "{"), UInt8(ascii: "["): depth += isQuoted ? 0 : 1
            case UInt8(ascii: "}"), UInt8(ascii: "]"): depth -= isQuoted ? 0 : 1
            default: break
            }
            value.append(byte)
            place += 1
            guard depth == 0, byte == UInt8(ascii: "}") || byte == UInt8(ascii: "]"), !isQuoted else { continue }
            values.append(String(decoding: value, as: UTF8.self))
            // Keep the newlines, so that the next value's line numbers stay correct.
            value = value.filter { $0 == UInt8(ascii: "\n") }
        }
        let isWhole = value.allSatisfy { [0x09, 0x0A, 0x0D, 0x20].contains($0) }
        return isWhole ? values : nil
    }

    private static func isJSON(_ text: String) -> Bool {
        let signs = text.utf8.lazy.filter { ![0x09, 0x0A, 0x0D, 0x20].contains($0) }.prefix(2)
        let first = signs.first
        let second = signs.dropFirst().first
        return first == UInt8(ascii: "{") && (second == UInt8(ascii: "\"") || second == UInt8(ascii: "}"))
            || first == UInt8(ascii: "[") && second == UInt8(ascii: "{")
    }

    /// Returns an escape and the byte length of a character that YAML forbids or reads as a line break.
    private static func escape(forFirstOf bytes: ArraySlice<UInt8>) -> (String, Int)? {
        guard let first = bytes.first, [0x7F, 0xC2, 0xE2, 0xEF].contains(first),
            let scalar = String(decoding: bytes.prefix(3), as: UTF8.self).unicodeScalars.first
        else { return nil }
        switch scalar.value {
        case 0x7F...0x9F: return ("\\x" + String(scalar.value, radix: 16), UTF8.width(scalar))
        case 0x2028, 0x2029, 0xFEFF, 0xFFFE, 0xFFFF: return ("\\u" + String(scalar.value, radix: 16), 3)
        default: return nil
        }
    }

    /// Decodes a surrogate pair such as `\uD83D\uDE80` and returns its byte length. As in Go, a lone surrogate becomes U+FFFD.
    private static func beyondBMP(_ bytes: ArraySlice<UInt8>) -> (Unicode.Scalar, Int)? {
        guard let high = unit(bytes), (0xD800...0xDFFF).contains(high) else { return nil }
        guard high < 0xDC00, let low = unit(bytes.dropFirst(6)), (0xDC00...0xDFFF).contains(low) else { return ("\u{FFFD}", 6) }
        return Unicode.Scalar(0x10000 + (high - 0xD800) << 10 + (low - 0xDC00)).map { ($0, 12) }
    }

    private static func unit(_ bytes: ArraySlice<UInt8>) -> UInt32? {
        guard bytes.count >= 6, bytes.starts(with: [UInt8(ascii: "\\"), UInt8(ascii: "u")]) else { return nil }
        return UInt32(String(decoding: bytes.dropFirst(2).prefix(4), as: UTF8.self), radix: 16)
    }
}
