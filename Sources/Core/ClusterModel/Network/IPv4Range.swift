/// A range of consecutive addresses, written as `FIRST-LAST`. A CIDR range is accepted too.
public struct IPv4Range: Hashable, Sendable, CustomStringConvertible {
    public let first: IPv4Address
    public let last: IPv4Address

    public init?(_ text: some StringProtocol) {
        if let range = IPv4CIDR(text) {
            first = range.base
            last = range.last
            return
        }
        let ends = text.split(separator: "-", omittingEmptySubsequences: false).map { IPv4Address($0) }
        guard ends.count == 2, let first = ends[0], let last = ends[1], first <= last else { return nil }
        self.first = first
        self.last = last
    }

    public var description: String { "\(first)-\(last)" }

    public func contains(_ address: IPv4Address) -> Bool { first <= address && address <= last }
    public func overlaps(_ range: IPv4CIDR) -> Bool { first <= range.last && range.base <= last }
}

extension IPv4Range: Codable {
    public init(from decoder: any Decoder) throws {
        let text = try String(from: decoder)
        guard let range = IPv4Range(text) else {
            throw DecodingError.dataCorrupted(.init(codingPath: decoder.codingPath, debugDescription: "'\(text)' is not an address range"))
        }
        self = range
    }

    public func encode(to encoder: any Encoder) throws { try description.encode(to: encoder) }
}

extension IPv4Address {
    private static let privateRanges = [
        "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12", "192.168.0.0/16", "198.18.0.0/15",
    ].compactMap { IPv4CIDR($0) }

    /// Whether the address is outside the ranges for private networks.
    public var isPublic: Bool { !Self.privateRanges.contains { $0.contains(self) } }
}
