extension Sequence<UInt8> {
    /// Two lower-case hexadecimal digits for each byte.
    public var hexadecimal: String {
        // Every checksum is formatted here, and in debug builds a plain loop is five times as fast as `flatMap`.
        let bytes = Array(self)
        let count = bytes.count
        var text = [UInt8](repeating: 0, count: 2 * count)
        var index = 0
        while index < count {
            text[2 * index] = hexadecimalDigit(bytes[index] / 16)
            text[2 * index + 1] = hexadecimalDigit(bytes[index] % 16)
            index += 1
        }
        return String(decoding: text, as: UTF8.self)
    }
}

private func hexadecimalDigit(_ value: UInt8) -> UInt8 { value < 10 ? 0x30 + value : 0x61 + value - 10 }
