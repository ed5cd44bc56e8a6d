import Foundation

/// Finds secrets whose values are known, in the encodings that programs print, and also where a line was wrapped or cut off.
public struct KnownValues: Sendable {
    /// Shorter values occur by chance inside other words, so they match only as whole words.
    public static let distinctiveLength = 8
    private static let minimumLength = 4
    private static let ellipses: [[UInt8]] = [Array("…".utf8), Array("...".utf8)]

    /// The values by their first four bytes, so that a text is scanned once, however many values a manifest contributes.
    private var needles: [UInt32: Set<[UInt8]>] = [:]

    public init() {}

    public mutating func insert(_ secret: Secret) {
        let bytes = secret.reveal()
        let text = String(validating: bytes, as: UTF8.self)?.trimmingCharacters(in: .whitespacesAndNewlines)
        var forms = text.map(Self.forms(of:)) ?? []
        // A value from a file often ends in a newline that its users strip.
        for bytes in [bytes, Array((text ?? "").utf8)] where bytes.count >= Self.minimumLength {
            let encoded = Data(bytes).base64EncodedString()
            forms += [encoded, encoded.trimmingCharacters(in: ["="]), bytes.hexadecimal]
        }
        for needle in forms.map({ Collapsed($0).bytes }) where needle.count >= Self.minimumLength {
            needles[needle.prefix(Self.minimumLength).reduce(0) { $0 << 8 | UInt32($1) }, default: []].insert(needle)
        }
    }

    private static func forms(of text: String) -> [String] {
        let unreserved = CharacterSet.alphanumerics.union(["-", ".", "_", "~"])
        // A log splits a multi-line value into lines. PEM delimiters stay, so that other keys are still recognized by them.
        let lines = text.split(whereSeparator: \.isNewline).map { $0.trimmingCharacters(in: .whitespaces) }
            .filter { $0.utf8.count >= distinctiveLength && !$0.hasPrefix("-----") }
        // Kubelet quotes the runtime's errors, which quote a container's command.
        let escaped = sequence(first: text) { $0.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"") }.prefix(4)
        let encoded = text.addingPercentEncoding(withAllowedCharacters: unreserved) ?? text
        return escaped + [text.uppercased(), text.lowercased(), encoded] + lines + exponentForm(of: text)
    }

    /// Helm reads every number as a float, and prints 91827364 as 9.1827364e+07.
    private static func exponentForm(of text: String) -> [String] {
        guard (7...17).contains(text.utf8.count), let number = UInt64(text) else { return [] }
        return [String(format: "%.\(text.utf8.count - 1)e", Double(number)).replacing(/\.?0*e/, with: "e")]
    }

    /// - Parameter isPublic: returns whether a value that was found may stay.
    public func replacing(in text: String, with marker: String, unless isPublic: (String) -> Bool = { _ in false }) -> String {
        guard !needles.isEmpty else { return text }
        let collapsed = Collapsed(text)
        let found = matches(in: collapsed.bytes).filter { !isPublic(String(decoding: $0.needle, as: UTF8.self)) }
        guard !found.isEmpty else { return text }
        let bytes = Array(text.utf8)
        var result: [UInt8] = []
        var position = 0
        for match in found {
            let start = collapsed.offsets[match.range.lowerBound]
            let end = collapsed.offsets[match.range.upperBound - 1] + 1
            // Overlapping matches share one marker.
            if start >= position { result += bytes[position..<start] + Array(marker.utf8) }
            position = max(position, end)
        }
        return String(decoding: result + bytes[position...], as: UTF8.self)
    }

    /// Returns the matches, ordered by their start.
    private func matches(in bytes: [UInt8]) -> [(range: Range<Int>, needle: [UInt8])] {
        func isAlphanumeric(at index: Int) -> Bool {
            bytes.indices.contains(index) && bytes[index] < 0x80 && CharacterSet.alphanumerics.contains(Unicode.Scalar(bytes[index]))
        }
        func isMatch(_ range: Range<Int>, of needle: [UInt8]) -> Bool {
            guard range.count >= Self.distinctiveLength else {
                return range.count == needle.count && !isAlphanumeric(at: range.lowerBound - 1) && !isAlphanumeric(at: range.upperBound)
            }
            return range.count == needle.count || Self.ellipses.contains { bytes[range.upperBound...].starts(with: $0) }
        }
        var found: [(range: Range<Int>, needle: [UInt8])] = []
        var window: UInt32 = 0
        var start = -Self.minimumLength
        for byte in bytes {
            window = window << 8 | UInt32(byte)
            start += 1
            guard start >= 0, let candidates = needles[window] else { continue }
            for needle in candidates {
                var end = start
                while end < bytes.count, end - start < needle.count, bytes[end] == needle[end - start] { end += 1 }
                if isMatch(start..<end, of: needle) { found.append((start..<end, needle)) }
            }
        }
        return found
    }
}

/// A text in which each run of white space is one space.
private struct Collapsed {
    private(set) var bytes: [UInt8] = []
    /// The position of each byte in the original.
    private(set) var offsets: [Int] = []

    init(_ text: String) {
        let space = UInt8(ascii: " ")
        var offset = 0
        for byte in text.utf8 {
            let isSpace = byte == space || (UInt8(ascii: "\t")...UInt8(ascii: "\r")).contains(byte)
            if !isSpace || bytes.last != space {
                bytes.append(isSpace ? space : byte)
                offsets.append(offset)
            }
            offset += 1
        }
    }
}
