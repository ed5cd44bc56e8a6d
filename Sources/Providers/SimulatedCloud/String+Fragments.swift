import Glibc

/// A simulated machine searches each script for dozens of fragments. The C library, which compares bytes, does that forty times as fast
/// as Swift and Foundation, which compare letters. Texts end at a NUL here.
extension String {
    /// Whether these bytes are in it.
    func has(_ fragment: String) -> Bool { strstr(self, fragment) != nil }

    /// What follows the first such fragment; nil without one.
    func text(after fragment: String) -> String? {
        withCString { start in strstr(start, fragment).map { String(cString: UnsafePointer($0) + fragment.utf8.count) } }
    }

    /// All before the first of these ASCII characters.
    func text(beforeAnyOf ends: String) -> String {
        withCString { String(decoding: UnsafeRawBufferPointer(start: $0, count: Int(strcspn($0, ends))), as: UTF8.self) }
    }

    /// What is before, between and after the separators, empty pieces included.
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

    /// The same without the empty ones.
    func words(between separator: String) -> [String] { pieces(between: separator).filter { !$0.isEmpty } }
}
