/// A file that the user puts on machines.
public struct FileSpec: Sendable {
    public static let defaultMode = "0644"
    public static let secretMode = "0600"
    public static let versionDigits = 16

    public var path: String
    /// Empty for a secret file.
    public var content: String
    /// The file that has the content, relative to the spec. Nil once it has been read.
    public var source: String?
    /// The permissions in octal, or nil for the default.
    public var mode: String?
    /// Whether the content is kept with the cluster's secrets.
    public var isSecret = false
    /// The name of the content among the cluster's secrets. Nil until the spec has been compared with them.
    public var secretVersion: String?
    /// The content that the user gave for a secret file, on its way to the secrets. It is never encoded or compared.
    public var secretContent: Secret?

    public init(path: String, content: String, mode: String? = nil) {
        self.path = path
        self.content = content
        self.mode = mode
    }

    /// The parsed permissions, or nil if `mode` is invalid.
    public var permissions: UInt16? {
        let text = mode ?? (isSecret ? Self.secretMode : Self.defaultMode)
        guard (3...4).contains(text.count), text.allSatisfy(\.isNumber), let value = UInt16(text, radix: 8), value <= 0o777 else {
            return nil
        }
        return value
    }
}

extension FileSpec: Hashable {
    public static func == (left: Self, right: Self) -> Bool {
        (left.path, left.content, left.mode, left.isSecret, left.secretVersion)
            == (right.path, right.content, right.mode, right.isSecret, right.secretVersion)
    }

    public func hash(into hasher: inout Hasher) {
        hasher.combine(path)
        hasher.combine(secretVersion)
    }
}

/// The JSON is also a valid entry of a spec file. Other files have no secret fields, which older releases would reject.
extension FileSpec: Codable {
    public init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        isSecret = try fields.decodeIfPresent(Bool.self, forKey: .secret) ?? false
        path = try fields.decode(String.self, forKey: .path)
        content = try isSecret ? "" : fields.decode(String.self, forKey: .content)
        mode = try fields.decodeIfPresent(String.self, forKey: .mode)
        secretVersion = try fields.decodeIfPresent(String.self, forKey: .secretVersion)
    }

    public func encode(to encoder: any Encoder) throws {
        var fields = encoder.container(keyedBy: CodingKeys.self)
        try fields.encode(path, forKey: .path)
        if isSecret { try fields.encode(true, forKey: .secret) } else { try fields.encode(content, forKey: .content) }
        try fields.encodeIfPresent(mode, forKey: .mode)
        try fields.encodeIfPresent(secretVersion, forKey: .secretVersion)
    }

    private enum CodingKeys: CodingKey { case path, content, mode, secret, secretVersion }
}
