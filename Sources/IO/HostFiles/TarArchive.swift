import ClusterModel

/// Writes the widely supported ustar format (POSIX.1-1988). The output is reproducible, because every timestamp is the epoch.
public struct TarArchive: Sendable {
    public enum Kind: UInt8, Sendable {
        case file = 0x30
        case link = 0x32
        case folder = 0x35
    }

    private var bytes: [UInt8] = []

    public init() {}

    /// The complete archive.
    public var finished: [UInt8] { bytes + Self.end }

    /// The two empty blocks that terminate an archive.
    public static let end = [UInt8](repeating: 0, count: 1024)

    /// Appends an entry. `path` is relative to the archive's root and has no trailing slash. Throws `.failed` if a field exceeds the
    /// format's limits: 100 bytes for a path or link (plus 155 for a path's directory prefix) and 31 bytes for the owner's name.
    public mutating func append(
        _ kind: Kind, _ path: String, mode: UInt16, owner: String = "root", link: String = "", content: [UInt8] = []
    ) throws {
        bytes += try Self.header(kind, path, mode: mode, owner: owner, link: link, size: content.count)
        bytes += content
        bytes += Self.padding(after: content.count)
    }

    /// Returns the zeros that follow an entry's content.
    public static func padding(after size: Int) -> [UInt8] { [UInt8](repeating: 0, count: (512 - size % 512) % 512) }

    /// Returns the block that precedes an entry's content, for callers that stream the content. Throws like `append`.
    public static func header(
        _ kind: Kind, _ path: String, mode: UInt16, owner: String = "root", link: String = "", size: Int = 0
    ) throws -> [UInt8] {
        let named = kind == .folder ? "\(path)/" : path
        guard let (prefix, name) = Self.split(Array(named.utf8)), link.utf8.count <= 100, owner.utf8.count < 32 else {
            throw SlipwayError(
                .failed, doing: "writing a tar archive", cause: "a path or an owner is too long for the format: \(path), \(owner)")
        }
        var header = [UInt8](repeating: 0, count: 512)
        // The checksum treats its own field as spaces.
        var sum = 8 * 0x20
        // A header is mostly zeros. In debug builds, looping over all of it or using generic algorithms is slow.
        func put(_ text: [UInt8], at offset: Int) {
            var index = 0
            while index < text.count {
                header[offset + index] = text[index]
                sum += Int(text[index])
                index += 1
            }
        }
        func octal(_ number: Int, digits: Int) -> [UInt8] {
            let text = Array(String(number, radix: 8).utf8)
            return [UInt8](repeating: 0x30, count: digits - text.count) + text
        }
        put(name, at: 0)
        put(octal(Int(mode), digits: 7), at: 100)
        put(octal(0, digits: 7), at: 108)  // owner
        put(octal(0, digits: 7), at: 116)  // group
        put(octal(size, digits: 11), at: 124)
        put(octal(0, digits: 11), at: 136)  // time
        put([kind.rawValue], at: 156)
        put(Array(link.utf8), at: 157)
        put(Array("ustar\u{0}00".utf8), at: 257)
        put(Array(owner.utf8), at: 265)
        put(Array(owner.utf8), at: 297)
        put(prefix, at: 345)
        put(octal(sum, digits: 6) + [0, 0x20], at: 148)
        return header
    }

    /// Splits a long path at a slash. Returns nil if no split fits both fields.
    private static func split(_ path: [UInt8]) -> (prefix: [UInt8], name: [UInt8])? {
        if path.count <= 100 { return ([], path) }
        for slash in path.indices.dropLast() where path[slash] == 0x2F && slash <= 155 && path.count - slash - 1 <= 100 {
            return (Array(path[..<slash]), Array(path[(slash + 1)...]))
        }
        return nil
    }
}
