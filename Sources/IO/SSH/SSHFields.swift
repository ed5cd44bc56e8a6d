/// Reads and writes the length-prefixed fields of SSH's wire and key formats.
struct SSHFields {
    private let bytes: [UInt8]
    private var position = 0

    init(_ bytes: [UInt8]) { self.bytes = bytes }

    /// The bytes that haven't been read.
    var rest: [UInt8] { Array(bytes[position...]) }

    static func encode(number: Int) -> [UInt8] { withUnsafeBytes(of: UInt32(truncatingIfNeeded: number).bigEndian, Array.init) }
    static func encode(_ bytes: [UInt8]) -> [UInt8] { encode(number: bytes.count) + bytes }
    static func encode(_ text: String) -> [UInt8] { encode(Array(text.utf8)) }

    mutating func take(_ count: Int) -> [UInt8]? {
        guard count >= 0, count <= bytes.count - position else { return nil }
        defer { position += count }
        return Array(bytes[position..<position + count])
    }

    mutating func number() -> Int? {
        take(4).map { $0.reduce(0) { $0 << 8 | Int($1) } }
    }

    mutating func string() -> [UInt8]? {
        number().flatMap { take($0) }
    }

    mutating func text() -> String? {
        string().map { String(decoding: $0, as: UTF8.self) }
    }
}
