import ClusterModel
import Crypto
import Foundation
import HostFiles

/// Reads the file of OpenSSH's `RevokedHostKeys` setting: public keys, one per line, or a key revocation list from `ssh-keygen -k`.
enum RevokedHostKeys {
    /// The start of a key revocation list. OpenSSH's PROTOCOL.krl describes the format.
    private static let magic = Array("SSHKRL\n\0".utf8)

    private enum Section: UInt8 {
        case certificates = 1
        case keys = 2
        case sha1Digests = 3
        case signature = 4
        case sha256Digests = 5
    }

    /// - Throws: `.refused` if the file can't be read, because `ssh` then refuses every host too.
    static func fingerprints(in file: String) throws -> [String] {
        func refusal(_ cause: String, _ hint: Advice) -> SlipwayError {
            SlipwayError(.refused, doing: "reading the revoked host keys in \(file)", cause: cause, hint: hint)
        }
        let bytes: [UInt8]
        do throws(SystemError) {
            bytes = try Descriptor(reading: file).readAll(limit: .document)
        } catch {
            throw refusal(error.reason, "restore the file from a copy, or correct `RevokedHostKeys` in your SSH configuration")
        }
        guard bytes.starts(with: magic) else {
            return String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline).compactMap { line in
                let words = line.split(whereSeparator: \.isWhitespace)
                guard words.count > 1, !words[0].hasPrefix("#") else { return nil }
                return Data(base64Encoded: String(words[1])).map { SHA256.hash(data: $0).sshFingerprint }
            }
        }
        guard let listed = fingerprints(inList: bytes) else {
            throw refusal(
                "the list is damaged, or names keys in a way that Slipway can't check, such as by SHA-1",
                "create it again from the public keys, or from their SHA-256 fingerprints")
        }
        return listed
    }

    private static func fingerprints(inList bytes: [UInt8]) -> [String]? {
        // The header has two versions, a date and flags, followed by a reserved string and a comment.
        var rest = bytes.dropFirst(magic.count + 28)
        guard string(from: &rest) != nil, string(from: &rest) != nil else { return nil }
        var found: [String] = []
        while let type = rest.popFirst() {
            guard let section = Section(rawValue: type), section != .sha1Digests, var items = string(from: &rest) else { return nil }
            if section == .signature { break }
            // Slipway accepts no host certificates.
            while section != .certificates, !items.isEmpty {
                guard let item = string(from: &items) else { return nil }
                found.append(section == .keys ? SHA256.hash(data: Array(item)).sshFingerprint : item.sshFingerprint)
            }
        }
        return found
    }

    /// Removes a string that is preceded by its length.
    private static func string(from bytes: inout ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        let length = bytes.prefix(4).reduce(0) { $0 << 8 | Int($1) }
        guard bytes.count >= 4 + length else { return nil }
        defer { bytes = bytes.dropFirst(4 + length) }
        return bytes.dropFirst(4).prefix(length)
    }
}
