import ClusterModel
import Foundation

/// Finds secrets whose values are known, in the encodings that logs use.
struct KnownValues: Sendable {
    /// Shorter values occur by chance inside other words, so they match only as whole words.
    static let distinctiveLength = 8
    private static let minimumLength = 4
    private static let minimumLineLength = 16

    private var needles: Set<Data> = []

    mutating func insert(_ secret: Secret) {
        let bytes = secret.reveal()
        let text = String(validating: bytes, as: UTF8.self)?.trimmingCharacters(in: .whitespacesAndNewlines)
        var forms = text.map(Self.forms(of:)) ?? []
        // A value from a file often ends in a newline that its users strip.
        for bytes in [bytes, Array((text ?? "").utf8)] where bytes.count >= Self.distinctiveLength {
            forms += [Data(bytes).base64EncodedString().trimmingCharacters(in: ["="]), bytes.hexadecimal]
        }
        needles.formUnion(forms.map { Data($0.utf8) }.filter { $0.count >= Self.minimumLength })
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
        let data = Data(text.utf8)
        let size = data.count
        let ranges = needles.flatMap { $0.count <= size ? Self.ranges(of: $0, in: data) : [] }
        guard !ranges.isEmpty else { return text }
        var result = Data()
        var position = 0
        for range in ranges.sorted(by: { $0.lowerBound < $1.lowerBound }) {
            // Overlapping matches share one marker.
            if range.lowerBound >= position { result += data[position..<range.lowerBound] + Data(Redactor.marker.utf8) }
            position = max(position, range.upperBound)
        }
        return String(decoding: result + data[position...], as: UTF8.self)
    }

    private static func ranges(of needle: Data, in data: Data) -> [Range<Int>] {
        func isAlphanumeric(at index: Int) -> Bool {
            data.indices.contains(index) && CharacterSet.alphanumerics.contains(Unicode.Scalar(data[index]))
        }
        var ranges: [Range<Int>] = []
        var start = 0
        while start < data.count, let range = data.range(of: needle, in: start..<data.count) {
            start = range.upperBound
            if needle.count >= distinctiveLength || !isAlphanumeric(at: range.lowerBound - 1) && !isAlphanumeric(at: range.upperBound) {
                ranges.append(range)
            }
        }
        return ranges
    }
}
