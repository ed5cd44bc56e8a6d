import ClusterModel

/// Writes the ustar format (POSIX.1-1988), the one that every reader knows. The same entries give the same bytes:
/// all are as old as the epoch.
public struct TarArchive: Sendable {
    public enum Kind: UInt8, Sendable {
        case file = 0x30
        case link = 0x32
        case folder = 0x35
    }

    private var bytes: [UInt8] = []

    public init() {}

    /// The archive with the two empty blocks that end it.
    public var finished: [UInt8] { bytes + [UInt8](repeating: 0, count: 1024) }

    /// `path` is relative to the archive's root; folders end in no slash here. Throws `.failed` for a path or a link that
    /// the format cannot hold (100 bytes, and 155 more for the folders before a slash). The owner goes by name, in 31 bytes.
    public mutating func append(
        _ kind: Kind, _ path: String, mode: UInt16, owner: String = "root", link: String = "", content: [UInt8] = []
    ) throws {
        let named = kind == .folder ? "\(path)/" : path
        guard let (prefix, name) = Self.split(Array(named.utf8)), link.utf8.count <= 100, owner.utf8.count < 32 else {
            throw SlipwayError(
                .failed, doing: "writing a tar archive", cause: "a path or an owner is too long for the format: \(path), \(owner)")
        }
        var header = [UInt8](repeating: 0, count: 512)
        // The checksum counts its own field as blanks.
        var sum = 8 * 0x20
        // Most of a header is zeros, and without optimization a loop over all of it, or any generic one, is slow.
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
        put(octal(content.count, digits: 11), at: 124)
        put(octal(0, digits: 11), at: 136)  // time
        put([kind.rawValue], at: 156)
        put(Array(link.utf8), at: 157)
        put(Array("ustar\u{0}00".utf8), at: 257)
        put(Array(owner.utf8), at: 265)
        put(Array(owner.utf8), at: 297)
        put(prefix, at: 345)
        put(octal(sum, digits: 6) + [0, 0x20], at: 148)
        bytes += header
        bytes += content
        bytes += [UInt8](repeating: 0, count: (512 - content.count % 512) % 512)
    }

    /// A long path is cut at a slash. Nil when there is none at the right place.
    private static func split(_ path: [UInt8]) -> (prefix: [UInt8], name: [UInt8])? {
        if path.count <= 100 { return ([], path) }
        for slash in path.indices.dropLast() where path[slash] == 0x2F && slash <= 155 && path.count - slash - 1 <= 100 {
            return (Array(path[..<slash]), Array(path[(slash + 1)...]))
        }
        return nil
    }
}
