import X509

extension Certificate.SerialNumber {
    /// 126 random bits in exactly 16 bytes: positive, never zero, no leading zero, well under the 20 bytes that
    /// RFC 5280 allows (some libraries refuse longer ones).
    static func unguessable() -> Self {
        var bytes = randomBytes(16)
        bytes[0] = bytes[0] & 0x7F | 0x40
        return Self(bytes: bytes)
    }
}

/// Returns bytes from the system's cryptographically secure generator.
func randomBytes(_ count: Int) -> [UInt8] {
    var generator = SystemRandomNumberGenerator()
    var bytes: [UInt8] = []
    // Each number costs a system call, so all its bytes are used.
    while bytes.count < count {
        let number: UInt64 = generator.next()
        withUnsafeBytes(of: number) { bytes.append(contentsOf: $0) }
    }
    return Array(bytes.prefix(count))
}
