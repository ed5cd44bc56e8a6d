extension String {
    /// This text as one single-quoted POSIX shell word, with each single quote written as `'\''`. Every character survives except NUL,
    /// which a shell can't hold.
    public var shellQuoted: String {
        let parts = Array(utf8).split(separator: UInt8(ascii: "'"), omittingEmptySubsequences: false)
        return "'" + parts.map { String(decoding: $0, as: UTF8.self) }.joined(separator: "'\\''") + "'"
    }
}

extension String {
    /// This text as one shell word, quoted only if necessary.
    public var shellWord: String {
        let isPlain = utf8.allSatisfy { byte in
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "0")...UInt8(ascii: "9"): true
            default: "/._-+:@%,=".utf8.contains(byte)
            }
        }
        return isPlain && !isEmpty ? self : shellQuoted
    }
}

extension [String] {
    /// The elements as shell words, separated by spaces.
    public var shellWords: String { map(\.shellWord).joined(separator: " ") }
}
