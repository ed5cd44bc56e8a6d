import ClusterModel
import Foundation

/// Finds secrets whose values are known, in the encodings that logs use.
struct KnownValues: Sendable {
    /// Shorter values occur by chance inside other words, so they match only as whole words.
    static let distinctiveLength = 8
    private static let minimumLength = 4
    private static let minimumLineLength = 16

    /// The values by their first four bytes, so that a text is scanned once, however many values a manifest contributes.
    private var needles: [UInt32: Set<[UInt8]>] = [:]

    mutating func insert(_ secret: Secret) {
        let bytes = secret.reveal()
        let text = String(validating: bytes, as: UTF8.self)?.trimmingCharacters(in: .whitespacesAndNewlines)
        var forms = text.map(Self.forms(of:)) ?? []
        // A value from a file often ends in a newline that its users strip.
        for bytes in [bytes, Array((text ?? "").utf8)] where bytes.count >= Self.distinctiveLength {
            forms += [Data(bytes).base64EncodedString().trimmingCharacters(in: ["="]), bytes.hexadecimal]
        }
        for needle in forms.map({ Array($0.utf8) }) where needle.count >= Self.minimumLength {
            needles[needle.prefix(Self.minimumLength).reduce(0) { $0 << 8 | UInt32($1) }, default: []].insert(needle)
        }
    }

    private static func forms(of text: String) -> [String] {
        let unreserved = CharacterSet.alphanumerics.union(["-", ".", "_", "~"])
        let escaped = text.replacingOccurrences(of: "\\", with: "\\\\").replacingOccurrences(of: "\"", with: "\\\"")
        // A log splits a multi-line value into lines. PEM delimiters stay, so that other keys are still recognized by them.
        let lines = text.split(whereSeparator: \.isNewline).map { $0.trimmingCharacters(in: .whitespaces) }
            .filter { $0.utf8.count >= minimumLineLength && !$0.hasPrefix("-----") }
        return [text, escaped, text.addingPercentEncoding(withAllowedCharacters: unreserved) ?? text] + lines
    }

    func redact(_ text: String) -> String {
        guard !needles.isEmpty else { return text }
        let bytes = Array(text.utf8)
        var result: [UInt8] = []
        var position = 0
        for range in matches(in: bytes) {
            // Overlapping matches share one marker.
            if range.lowerBound >= position { result += bytes[position..<range.lowerBound] + Array(Redactor.marker.utf8) }
            position = max(position, range.upperBound)
        }
        return position == 0 ? text : String(decoding: result + bytes[position...], as: UTF8.self)
    }

    /// Returns the matches, ordered by their start.
    private func matches(in bytes: [UInt8]) -> [Range<Int>] {
        func isAlphanumeric(at index: Int) -> Bool {
            bytes.indices.contains(index) && CharacterSet.alphanumerics.contains(Unicode.Scalar(bytes[index]))
        }
        var ranges: [Range<Int>] = []
        var window: UInt32 = 0
        var start = -Self.minimumLength
        for byte in bytes {
            window = window << 8 | UInt32(byte)
            start += 1
            guard start >= 0, let candidates = needles[window] else { continue }
            for needle in candidates where bytes[start...].starts(with: needle) {
                let end = start + needle.count
                if needle.count >= Self.distinctiveLength || !isAlphanumeric(at: start - 1) && !isAlphanumeric(at: end) {
                    ranges.append(start..<end)
                }
            }
        }
        return ranges
    }
}
