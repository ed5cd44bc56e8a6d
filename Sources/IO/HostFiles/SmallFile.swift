import ClusterModel

/// Reads settings and credentials, which are small.
public enum SmallFile {
    /// Returns the rest of an open file. Blocks.
    /// - Throws: `.usage` if it is larger than `ReadLimit.small`.
    public static func bytes(of file: Descriptor) throws -> [UInt8] {
        do throws(SystemError) {
            return try file.readAll(limit: .small)
        } catch {
            guard error.exceededLimit != nil else { throw error }
            throw SlipwayError(.usage, doing: "reading \(file.path)", cause: error.reason, hint: "check that the path names the right file")
        }
    }

    /// Returns a file's text. Blocks.
    public static func text(at path: String) throws -> String {
        guard let text = String(validating: try bytes(of: Descriptor(reading: path)), as: UTF8.self) else {
            throw SlipwayError(.usage, doing: "reading \(path)", cause: "the file is not UTF-8 text", hint: "save it as UTF-8")
        }
        return text
    }
}
