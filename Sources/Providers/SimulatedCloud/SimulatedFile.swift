import ClusterModel
import Crypto
import Foundation

/// A file on a simulated machine: its checksum and only the text that is read back later. Keys aren't stored.
public struct SimulatedFile: Codable, Sendable, Equatable {
    public var sha256: String
    /// The whole text of a short file or the first certificate of a PEM file. Otherwise empty.
    public var text: String

    /// - Parameter keepsText: Whether to store the whole text. Use it only for files without secrets.
    public init(_ bytes: [UInt8], keepsText: Bool = false) {
        sha256 = SHA256.hash(data: bytes).hexadecimal
        text = ""
        if keepsText || bytes.count <= 64 {
            text = String(decoding: bytes, as: UTF8.self)
        } else if bytes.count < 1 << 16 {
            let begin = "-----BEGIN CERTIFICATE-----"
            let end = "-----END CERTIFICATE-----\n"
            let pieces = String(decoding: bytes, as: UTF8.self).pieces(between: end)
            if pieces.count > 1, let body = pieces[0].text(after: begin) { text = begin + body + end }
        }
    }

    public init(_ text: String) { self.init(Array(text.utf8)) }

    /// Creates a file from its checksum alone.
    init(sha256: String) {
        self.sha256 = sha256
        text = ""
    }
}
