/// Validates host names in places that also accept an IPv4 address.
public enum HostName {
    /// Whether the text is a DNS name (RFC 1123). The last label must not be all digits, so that a mistyped address isn't taken for a name.
    public static func isDNSName(_ text: String) -> Bool {
        let labels = text.split(separator: ".", omittingEmptySubsequences: false)
        guard text.utf8.count <= 253, let last = labels.last, !last.utf8.allSatisfy(isDigit) else { return false }
        return labels.allSatisfy { label in
            (1...63).contains(label.utf8.count) && label.utf8.first != hyphen && label.utf8.last != hyphen
                && label.utf8.allSatisfy { isDigit($0) || isLetter($0) || $0 == hyphen }
        }
    }

    /// Whether the text is a DNS name or an alias for `ssh`, which may also contain underscores.
    public static func isSSHName(_ text: String) -> Bool { isDNSName(String(text.map { $0 == "_" ? "a" : $0 })) }

    public static func isAddressOrName(_ text: String) -> Bool { IPv4Address(text) != nil || isDNSName(text) }

    private static let hyphen = UInt8(ascii: "-")
    private static func isDigit(_ byte: UInt8) -> Bool { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) }
    private static func isLetter(_ byte: UInt8) -> Bool { (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte | 0x20) }
}
