extension String {
    /// This text as one word of a POSIX shell, whatever characters it holds: in single quotes, with each single quote
    /// of its own written as `'\''`. A shell cannot hold a NUL character; everything else survives.
    public var shellQuoted: String {
        var quoted = "'"
        for character in unicodeScalars {
            if character == "'" {
                quoted += "'\\''"
            } else {
                quoted.unicodeScalars.append(character)
            }
        }
        return quoted + "'"
    }
}

extension String {
    /// This text as a person types it for one word of a shell: in quotes only where it needs them.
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
    /// Words of a shell, one after the other.
    public var shellWords: String { map(\.shellWord).joined(separator: " ") }
}
