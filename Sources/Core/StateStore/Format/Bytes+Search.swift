import Glibc

/// Byte searches that use libc, because in debug builds the standard library's run generic code for every byte.
extension ArraySlice<UInt8> {
    /// Returns the same result as `starts(with:)`.
    func begins(with prefix: [UInt8]) -> Bool {
        guard prefix.count <= count else { return false }
        return withUnsafeBytes { (bytes: UnsafeRawBufferPointer) -> Bool in
            guard let start = bytes.baseAddress else { return true }
            return memcmp(start, prefix, prefix.count) == 0
        }
    }

    /// Returns the same result as `firstIndex(of:)`.
    func position(of byte: UInt8) -> Int? {
        withUnsafeBytes { (bytes: UnsafeRawBufferPointer) -> Int? in
            guard let start = bytes.baseAddress, let found = memchr(start, Int32(byte), bytes.count) else { return nil }
            return startIndex + start.distance(to: UnsafeRawPointer(found))
        }
    }
}
