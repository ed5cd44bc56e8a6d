/// An IPv4 address. Ordered by its numeric value.
public struct IPv4Address: Hashable, Comparable, Sendable {
    /// The address as a number, most significant octet first (`10.0.0.1` is `0x0A000001`).
    public let rawValue: UInt32

    public init(rawValue: UInt32) { self.rawValue = rawValue }

    /// Parses dotted-quad notation. Leading zeros are refused, as some parsers read them as octal.
    public init?(_ text: some StringProtocol) {
        // States are full of addresses, and `split` is slow in debug builds, so this uses a plain loop.
        let bytes = Array(text.utf8)
        var value: UInt32 = 0
        var index = 0
        var octets = 0
        while octets < 4 {
            let start = index
            var octet: UInt32 = 0
            while index < bytes.count, bytes[index] != UInt8(ascii: ".") {
                guard bytes[index] >= 48, bytes[index] <= 57, index == start || octet > 0 else { return nil }
                octet = octet * 10 + UInt32(bytes[index] - 48)
                guard octet < 256 else { return nil }
                index += 1
            }
            guard index > start else { return nil }
            value = value * 256 + octet
            octets += 1
            index += 1
        }
        // The text must end right after the fourth octet.
        guard index > bytes.count else { return nil }
        rawValue = value
    }

    public static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}

extension IPv4Address: CustomStringConvertible {
    public var description: String {
        "\(rawValue >> 24).\(rawValue >> 16 & 255).\(rawValue >> 8 & 255).\(rawValue & 255)"
    }
}

/// A range of IPv4 addresses in CIDR notation. Host bits are always zero.
public struct IPv4CIDR: Hashable, Sendable {
    /// The first address of the range.
    public let base: IPv4Address
    /// How many leading bits are fixed, 0 to 32.
    public let prefix: Int

    /// Returns nil if `prefix` is outside 0...32 or `base` has host bits set.
    public init?(base: IPv4Address, prefix: Int) {
        guard (0...32).contains(prefix), base.rawValue & ~Self.mask(prefix) == 0 else { return nil }
        self.base = base
        self.prefix = prefix
    }

    /// Parses `10.0.0.0/8`. Nil when malformed or when host bits are set.
    public init?(_ text: some StringProtocol) {
        let bytes = Array(text.utf8)
        guard let slash = bytes.firstIndex(of: UInt8(ascii: "/")) else { return nil }
        let digits = bytes[(slash + 1)...]
        guard (1...2).contains(digits.count), digits.allSatisfy({ (48...57).contains($0) }),
            let base = IPv4Address(String(decoding: bytes[..<slash], as: UTF8.self))
        else { return nil }
        let prefix = digits.reduce(0) { (value: Int, digit: UInt8) in value * 10 + Int(digit - 48) }
        self.init(base: base, prefix: prefix)
    }

    /// Returns the network mask for a prefix length.
    public static func mask(_ prefix: Int) -> UInt32 { prefix == 0 ? 0 : ~UInt32(0) << UInt32(32 - prefix) }

    private init() {
        base = IPv4Address(rawValue: 0)
        prefix = 0
    }

    /// `0.0.0.0/0`
    public static let everywhere = IPv4CIDR()

    /// The number of addresses, network and broadcast address included.
    public var count: Int { 1 << (32 - prefix) }
    /// The last address (the broadcast address of a subnet).
    public var last: IPv4Address { IPv4Address(rawValue: base.rawValue | ~Self.mask(prefix)) }

    public func contains(_ address: IPv4Address) -> Bool { address.rawValue & Self.mask(prefix) == base.rawValue }
    public func contains(_ other: IPv4CIDR) -> Bool { other.prefix >= prefix && contains(other.base) }
    public func overlaps(_ other: IPv4CIDR) -> Bool { contains(other.base) || other.contains(base) }

    /// Returns the address at `offset` from the first, or nil if it is outside the range.
    public func address(at offset: Int) -> IPv4Address? {
        guard offset >= 0, offset < count else { return nil }
        return IPv4Address(rawValue: base.rawValue + UInt32(offset))
    }

    /// Returns the `index`-th subrange with `prefix` bits, or nil if there is none.
    public func subrange(prefix: Int, at index: Int) -> IPv4CIDR? {
        guard (self.prefix...32).contains(prefix), index >= 0, index < 1 << (prefix - self.prefix) else { return nil }
        return IPv4CIDR(base: IPv4Address(rawValue: base.rawValue + UInt32(index << (32 - prefix))), prefix: prefix)
    }
}

extension IPv4CIDR: CustomStringConvertible {
    public var description: String { "\(base)/\(prefix)" }
}

extension IPv4Address {
    /// Returns whether a URL's host is `localhost` or an address in 127.0.0.0/8. A DNS name such as `127.example.org` is neither.
    public static func isLoopback(host: String) -> Bool { host == "localhost" || host.hasPrefix("127.") && IPv4Address(host) != nil }
}
