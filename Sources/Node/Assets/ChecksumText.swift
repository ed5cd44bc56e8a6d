/// Parses the checksum files that upstreams publish with their releases.
enum ChecksumText {
    /// The maximum size of a checksum file.
    static let limit = 64 << 10

    /// Returns the SHA-256 digest for `name` from a bare digest or from sha256sum output. Returns nil if there is none or if two conflict.
    static func digest(of name: String, in text: String) -> String? {
        if let bare = SHA256Text.parse(text) { return bare }
        var found: Set<String> = []
        for line in text.split(whereSeparator: \.isNewline) {
            let words = line.split(whereSeparator: \.isWhitespace)
            // A star marks a file that was read in binary mode. Some upstreams include a path.
            guard words.count == 2, let digest = SHA256Text.parse(String(words[0])),
                let last = words[1].trimmingPrefix("*").split(separator: "/").last, last == name
            else { continue }
            found.insert(digest)
        }
        return found.count == 1 ? found.first : nil
    }

    /// Describes the start of an unexpected text on one line, for an error message.
    static func beginning(_ text: String) -> String {
        let line = text.split(whereSeparator: \.isWhitespace).joined(separator: " ").filter { !$0.isControl }
        return line.isEmpty ? "the file is empty" : "the file begins with '\(line.prefix(60))'"
    }
}

extension Character {
    fileprivate var isControl: Bool { unicodeScalars.contains { $0.properties.generalCategory == .control } }
}
