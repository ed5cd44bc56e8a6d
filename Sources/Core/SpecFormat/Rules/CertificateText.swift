import ClusterModel
import Foundation

/// Checks PEM certificates as far as their encoding, which is what pasting damages.
enum CertificateText {
    private static let begin = "-----BEGIN CERTIFICATE-----"
    private static let end = "-----END CERTIFICATE-----"

    static func problem(_ text: String) -> SpecTextProblem? {
        let advice: Advice = "the text of the .crt or .pem file, after a |"
        guard text.contains(begin) else { return SpecTextProblem("this is not a PEM certificate", advice) }
        var body: String?
        var count = 0
        for line in text.split(whereSeparator: \.isNewline) {
            if line.contains(begin) {
                guard line.hasPrefix(begin), line.trimmingSpaces == begin else {
                    return SpecTextProblem("the certificate's lines are joined or indented, so programs can't read it", advice)
                }
                guard body == nil else { break }
                body = ""
                count += 1
            } else if line.hasPrefix(end), let digits = body {
                guard let bytes = Data(base64Encoded: digits), isCertificate(Array(bytes)[...]) else { break }
                body = nil
            } else {
                body?.append(contentsOf: line.trimmingSpaces)
            }
        }
        return body == nil ? nil : SpecTextProblem("certificate \(count) in this text is incomplete or damaged", advice)
    }

    /// A certificate is a DER sequence of its content, an algorithm and a signature.
    private static func isCertificate(_ bytes: ArraySlice<UInt8>) -> Bool {
        var rest = bytes
        guard var parts = take(0x30, from: &rest), rest.isEmpty else { return false }
        return [0x30, 0x30, 0x03].allSatisfy { take($0, from: &parts) != nil } && parts.isEmpty
    }

    /// Removes a DER value with this tag from the front, and returns its content.
    private static func take(_ tag: UInt8, from bytes: inout ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        guard bytes.popFirst() == tag, let first = bytes.popFirst() else { return nil }
        var length = Int(first)
        if first >= 0x80 {
            let size = length - 0x80
            guard (1...3).contains(size), size <= bytes.count else { return nil }
            length = bytes.prefix(size).reduce(0) { $0 << 8 | Int($1) }
            bytes = bytes.dropFirst(size)
        }
        guard length <= bytes.count else { return nil }
        defer { bytes = bytes.dropFirst(length) }
        return bytes.prefix(length)
    }
}
