import ClusterModel

/// Reads settings and credentials, which are small. The limit keeps a wrong path, such as a disk image or a device, from filling the memory.
public enum SmallFile {
    public static let maximumBytes = 1 << 20

    /// Returns the rest of an open file. Blocks.
    /// - Throws: `.usage` if it is larger than the limit.
    public static func bytes(of file: Descriptor) throws -> [UInt8] {
        let bytes = try file.readAll(limit: maximumBytes + 1)
        guard bytes.count <= maximumBytes else {
            throw SlipwayError(
                .usage, doing: "reading \(file.path)", cause: "the file has more than \(maximumBytes >> 20) MiB",
                hint: "check that the path names the right file")
        }
        return bytes
    }

    /// Returns a file's text. Blocks.
    public static func text(at path: String) throws -> String {
        guard let text = String(validating: try bytes(of: Descriptor(reading: path)), as: UTF8.self) else {
            throw SlipwayError(.usage, doing: "reading \(path)", cause: "the file is not UTF-8 text", hint: "save it as UTF-8")
        }
        return text
    }
}
