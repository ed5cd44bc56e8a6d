extension TarArchive {
    /// Returns the regular files of a ustar archive. Returns nil if it is damaged, or has an extension that may change a name or a size.
    package static func files(in bytes: [UInt8]) -> [(path: String, content: ArraySlice<UInt8>)]? {
        var files: [(path: String, content: ArraySlice<UInt8>)] = []
        var start = 0
        func field(at offset: Int, length: Int) -> String {
            String(decoding: bytes[(start + offset)...].prefix(length).prefix { $0 != 0 }, as: UTF8.self)
        }
        while start + 512 <= bytes.count {
            if bytes[start..<start + 512].elementsEqual(end.prefix(512)) { return files }
            guard field(at: 257, length: 6) == "ustar", let kind = Kind(rawValue: bytes[start + 156]),
                let size = Int(field(at: 124, length: 12).filter { $0 != " " }, radix: 8), (0...bytes.count - start - 512).contains(size),
                kind == .file || size == 0
            else { return nil }
            let path = [field(at: 345, length: 155), field(at: 0, length: 100)].filter { !$0.isEmpty }.joined(separator: "/")
            if kind == .file { files.append((path, bytes[(start + 512)...].prefix(size))) }
            start += 512 + size + padding(after: size).count
        }
        return nil
    }
}
