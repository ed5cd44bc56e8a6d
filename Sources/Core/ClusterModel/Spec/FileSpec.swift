/// A file that the user puts on machines.
public struct FileSpec: Codable, Sendable, Hashable {
    public static let defaultMode = "0644"

    public var path: String
    public var content: String
    /// The file that has the content, relative to the spec. Nil once it has been read.
    public var source: String?
    /// The permissions in octal, or nil for `defaultMode`.
    public var mode: String?

    public init(path: String, content: String, mode: String? = nil) {
        self.path = path
        self.content = content
        self.mode = mode
    }

    /// The parsed permissions, or nil if `mode` is invalid.
    public var permissions: UInt16? {
        let text = mode ?? Self.defaultMode
        guard (3...4).contains(text.count), text.allSatisfy(\.isNumber), let value = UInt16(text, radix: 8), value <= 0o777 else {
            return nil
        }
        return value
    }
}
