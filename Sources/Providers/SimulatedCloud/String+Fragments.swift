import Glibc

/// Byte-wise string searches. The C library does them forty times faster than Swift or Foundation, which compare characters. A NUL ends
/// the string.
extension String {
    /// Returns whether the string contains the fragment's bytes.
    func has(_ fragment: String) -> Bool { strstr(self, fragment) != nil }

    /// Returns the text after the first occurrence of the fragment, or nil if there is none.
    func text(after fragment: String) -> String? {
        withCString { start in strstr(start, fragment).map { String(cString: UnsafePointer($0) + fragment.utf8.count) } }
    }

    /// Returns the text before the first of these ASCII characters.
    func text(beforeAnyOf ends: String) -> String {
        withCString { String(decoding: UnsafeRawBufferPointer(start: $0, count: Int(strcspn($0, ends))), as: UTF8.self) }
    }

    /// Splits the string at a separator, keeping empty pieces.
    func pieces(between separator: String) -> [String] {
        precondition(!separator.isEmpty)
        return withCString { start in
            var pieces: [String] = []
            var rest = start
            while let found = strstr(rest, separator) {
                let count = rest.distance(to: UnsafePointer(found))
                pieces.append(String(decoding: UnsafeRawBufferPointer(start: rest, count: count), as: UTF8.self))
                rest += count + separator.utf8.count
            }
            pieces.append(String(cString: rest))
            return pieces
        }
    }

    /// Splits the string at a separator, dropping empty pieces.
    func words(between separator: String) -> [String] { pieces(between: separator).filter { !$0.isEmpty } }
}
