/// Reads and writes the length-prefixed fields of SSH's wire and key formats (RFC 4251, section 5). Reads past the end return nil.
public struct SSHFields {
    private let bytes: [UInt8]
    private var position = 0

    public init(_ bytes: [UInt8]) { self.bytes = bytes }

    /// The bytes that haven't been read.
    public var rest: [UInt8] { Array(bytes[position...]) }

    public static func encode(number: Int) -> [UInt8] { withUnsafeBytes(of: UInt32(truncatingIfNeeded: number).bigEndian, Array.init) }
    public static func encode(_ bytes: [UInt8]) -> [UInt8] { encode(number: bytes.count) + bytes }
    public static func encode(_ text: String) -> [UInt8] { encode(Array(text.utf8)) }

    public mutating func take(_ count: Int) -> [UInt8]? {
        guard count >= 0, count <= bytes.count - position else { return nil }
        defer { position += count }
        return Array(bytes[position..<position + count])
    }

    public mutating func number() -> Int? {
        take(4).map { $0.reduce(0) { $0 << 8 | Int($1) } }
    }

    public mutating func string() -> [UInt8]? {
        number().flatMap { take($0) }
    }

    public mutating func text() -> String? {
        string().map { String(decoding: $0, as: UTF8.self) }
    }
}
