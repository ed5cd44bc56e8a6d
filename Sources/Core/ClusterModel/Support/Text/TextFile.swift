/// Decodes text files, regardless of which program saved them.
public enum TextFile {
    /// Decodes UTF-8, or UTF-16 with a byte order mark, which PowerShell writes for redirected output. Returns nil for anything else.
    public static func text(_ bytes: [UInt8]) -> String? { String(validating: body(bytes), as: UTF8.self) }

    /// Returns the text as UTF-8 without a byte order mark. Bytes that aren't text are returned unchanged.
    public static func body(_ bytes: [UInt8]) -> [UInt8] {
        if bytes.starts(with: [0xEF, 0xBB, 0xBF]) { return Array(bytes.dropFirst(3)) }
        let isLittle = bytes.starts(with: [0xFF, 0xFE])
        guard isLittle || bytes.starts(with: [0xFE, 0xFF]), bytes.count.isMultiple(of: 2) else { return bytes }
        let units = stride(from: 2, to: bytes.count, by: 2).map { place in
            let pair = (UInt16(bytes[place]), UInt16(bytes[place + 1]))
            return isLittle ? pair.1 << 8 | pair.0 : pair.0 << 8 | pair.1
        }
        return String(validating: units, as: UTF16.self).map { Array($0.utf8) } ?? bytes
    }

    /// Returns the text before the first invalid byte.
    public static func validPart(_ bytes: [UInt8]) -> String {
        var valid = String.UnicodeScalarView()
        var decoder = UTF8()
        var iterator = bytes.makeIterator()
        while case .scalarValue(let scalar) = decoder.decode(&iterator) { valid.append(scalar) }
        return String(valid)
    }
}
