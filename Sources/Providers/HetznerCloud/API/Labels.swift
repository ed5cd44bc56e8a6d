import ClusterModel

/// Stores Slipway's tags as Hetzner's labels, whose values have at most 63 letters, digits and `-_.`, with a letter or digit at both ends.
///
/// A value that fits is stored as it is, so that selectors and users can read it. In any other, each byte outside `A-Za-z0-9.-` becomes
/// `_XX`. The result is cut into pieces, which are stored as `e_PIECE_e` under `KEY`, `KEY_2`, `KEY_3` and so on. Labels with other keys
/// than Slipway's pass through unchanged.
enum Labels {
    private static let ownPrefix = "slipway.dev/"
    private static let longestValue = 63
    private static let pieceLength = longestValue - "e__e".count

    static func encode(_ tags: [String: String]) -> [String: String] {
        var labels: [String: String] = [:]
        for (key, value) in tags {
            guard key.hasPrefix(ownPrefix), !isPlain(value) else {
                labels[key] = value
                continue
            }
            var rest = value.utf8.map { isSafe($0) ? String(Unicode.Scalar($0)) : "_" + [$0].hexadecimal }.joined()[...]
            var number = 1
            while !rest.isEmpty {
                labels[number == 1 ? key : "\(key)_\(number)"] = "e_\(rest.prefix(pieceLength))_e"
                rest = rest.dropFirst(pieceLength)
                number += 1
            }
        }
        return labels
    }

    static func decode(_ labels: [String: String]) -> [String: String] {
        var tags = labels
        // None of Slipway's own keys has an underscore.
        for (key, value) in labels where key.hasPrefix(ownPrefix) && !key.contains("_") {
            guard var text = piece(value) else { continue }
            var number = 2
            while let more = tags.removeValue(forKey: "\(key)_\(number)").flatMap(piece) {
                text += more
                number += 1
            }
            tags[key] = unescaped(text)
        }
        return tags
    }

    /// Returns the labels for a request, with the tags that mark a resource as the cluster's.
    static func json(_ tags: [String: String], of cluster: ClusterIdentity) -> JSONValue {
        .object(encode(tags.merging([Tag.cluster: cluster.name, Tag.clusterUID: cluster.uid]) { $1 }).mapValues(JSONValue.string))
    }

    private static func piece(_ value: String) -> String? {
        value.hasPrefix("e_") && value.hasSuffix("_e") ? String(value.dropFirst(2).dropLast(2)) : nil
    }

    private static func unescaped(_ text: String) -> String {
        let parts = text.split(separator: "_", omittingEmptySubsequences: false)
        var bytes = Array(parts[0].utf8)
        for part in parts.dropFirst() {
            if let byte = UInt8(part.prefix(2), radix: 16) { bytes.append(byte) }
            bytes += part.dropFirst(2).utf8
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    private static func isPlain(_ value: String) -> Bool {
        guard let first = value.utf8.first, let last = value.utf8.last else { return true }
        guard value.utf8.count <= longestValue, !value.hasPrefix("e_"), isAlphanumeric(first), isAlphanumeric(last) else { return false }
        return value.utf8.allSatisfy { isSafe($0) || $0 == UInt8(ascii: "_") }
    }

    private static func isSafe(_ byte: UInt8) -> Bool { isAlphanumeric(byte) || byte == UInt8(ascii: ".") || byte == UInt8(ascii: "-") }

    private static func isAlphanumeric(_ byte: UInt8) -> Bool {
        let character = Character(Unicode.Scalar(byte))
        return character.isASCII && (character.isLetter || character.isNumber)
    }
}
