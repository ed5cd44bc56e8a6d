import ClusterModel
import Foundation
import Glibc
import HostFiles

/// The file with the key that encrypts secrets. It is kept outside all stores, and is readable only by its owner.
///
/// Rotation adds a new key before the old ones. The first key encrypts, and all of them decrypt.
public struct KeyFile: Sendable, Equatable {
    public let path: String

    public init(path: String) { self.path = URL(fileURLWithPath: path).standardizedFileURL.path }

    /// Returns `$SLIPWAY_KEY_FILE`, or else `~/.config/slipway/key`. A nil `environment` means the process's.
    public static func standard(environment: [String: String]? = nil) -> KeyFile {
        let environment = environment ?? ProcessInfo.processInfo.environment
        if let path = environment["SLIPWAY_KEY_FILE"], !path.isEmpty { return KeyFile(path: path) }
        let home = environment["HOME"].flatMap { $0.isEmpty ? nil : $0 } ?? NSHomeDirectory()
        return KeyFile(path: "\(home)/.config/slipway/key")
    }

    private static let header = """
        # Slipway's key. The secrets of your clusters are encrypted under it. Keep a copy in a safe place, apart from
        # the state: without this key the secrets cannot be read, with it and the state anyone can read them.

        """

    /// Returns the encryption key, or nil if the file doesn't exist. Throws like `loadAll`. Blocks.
    func load(_ files: FileSystem = .store) throws -> StoreKey? { try loadAll(files).first }

    /// Returns all keys, or none if the file doesn't exist. Throws `.refused` if it is invalid or other users can read it. Blocks.
    func loadAll(_ files: FileSystem = .store) throws -> [StoreKey] { try lines(files).map { StoreKey($0.bytes) } }

    private func lines(_ files: FileSystem) throws -> [(text: String, bytes: [UInt8])] {
        guard let bytes = try PrivateFile.contents(at: path, files, refuse: { throw refusal($0, hint: $1) }) else { return [] }
        let lines = String(decoding: TextFile.body(bytes), as: UTF8.self).split(whereSeparator: \.isNewline)
            .map { $0.trimmingCharacters(in: .whitespaces) }.filter { !$0.isEmpty && !$0.hasPrefix("#") }
        let keys = lines.compactMap { line in
            Data(base64Encoded: line).flatMap { $0.count == StoreKey.byteCount ? (text: line, bytes: [UInt8]($0)) : nil }
        }
        guard !keys.isEmpty, keys.count == lines.count, Set(lines).count == lines.count else {
            throw refusal(
                "this is not a key file: a line of base64 for \(StoreKey.byteCount) bytes is expected for each key, and each key once",
                hint: "restore it from a copy")
        }
        return keys
    }

    /// Adds a new key before the existing ones, which can still decrypt. The change is atomic and durable, and preserves a symbolic link.
    /// Blocks, including while another process rotates the file.
    /// - Returns: The IDs of the new and the previous encryption key.
    /// - Throws: `.notFound` if the file doesn't exist, because a replacement for a lost key would conflict with it once that is restored.
    public func rotate() throws -> (new: String, old: String) { try rotate(.store) }

    func rotate(_ files: FileSystem) throws -> (new: String, old: String) {
        var target = self
        // A path that can't be followed is reported when it is opened.
        do { target = KeyFile(path: try OutputPath(path).resolved) } catch is SystemError {}
        while let file = try files.open(target.path, O_RDONLY) {
            guard try files.status(of: file).kind == .file else {
                throw refusal("a key can only be added to a regular file", hint: "specify the file that the key comes from with --key-file")
            }
            try files.lock(file)
            // The previous lock holder may have replaced the file.
            guard try files.isCurrent(file) else { continue }
            return try target.rotateLocked(files)
        }
        throw SlipwayError(
            .notFound, doing: "rotating the key", cause: "there is no key file \(path)",
            hint: "specify it with --key-file, or restore it from your backup")
    }

    private func rotateLocked(_ files: FileSystem) throws -> (new: String, old: String) {
        try removeLeftovers(files)
        let old = try lines(files)
        guard let last = old.first else { throw refusal("the file vanished while its keys were read", hint: nil) }
        let new = Self.randomBytes()
        let text =
            Self.header + "# It was rotated: the first key encrypts, the others open what they encrypted.\n"
            + ([Data(new).base64EncodedString()] + old.map(\.text)).map { $0 + "\n" }.joined()
        try files.replace(path, Array(text.utf8))
        return (StoreKey(new).id, StoreKey(last.bytes).id)
    }

    /// Removes temporary files from a killed rotation, because they contain every key.
    private func removeLeftovers(_ files: FileSystem) throws {
        let own = URL(fileURLWithPath: path)
        let folder = own.deletingLastPathComponent().path
        for name in try files.list(folder) where FileSystem.finalName(name) == own.lastPathComponent {
            try files.remove("\(folder)/\(name)")
        }
    }

    private static func randomBytes() -> [UInt8] {
        (0..<StoreKey.byteCount).map { _ in UInt8.random(in: .min ... .max) }
    }

    /// Returns the key, creating it if there is none. If existing secrets need the key `neededID`, a missing file throws `.notFound`
    /// instead. Blocks.
    func loadOrCreate(neededID: String?, _ files: FileSystem = .store) throws -> (key: StoreKey, created: Bool) {
        try OutputPath.check(path)
        if let key = try load(files) { return (key, false) }
        if let neededID { throw missing(neededID) }
        try files.createFolder(URL(fileURLWithPath: path).deletingLastPathComponent().path)
        let text = Self.header + Data(Self.randomBytes()).base64EncodedString() + "\n"
        // If another process creates the file at the same time, both use the key that was written first.
        let created = try files.createOnce(path, Array(text.utf8))
        guard let key = try load(files) else { throw refusal("the file vanished after it was created", hint: nil) }
        return (key, created)
    }

    func missing(_ id: String) -> SlipwayError {
        let findIt: Advice = "restore the key file from your backup, or specify it with --key-file"
        var error = SlipwayError(
            .notFound, doing: "reading the key file", cause: "the key \(id) that encrypted the secrets is not here: \(path)",
            hint: "\(findIt); if no copy is left, move each cluster's secrets.enc out of the store, and add --recover --ssh-key FILE")
        error.harmlessHint = findIt
        return error
    }

    private func refusal(_ cause: String, hint: Advice?) -> SlipwayError {
        SlipwayError(.refused, doing: "reading the key file \(path)", cause: cause, hint: hint)
    }
}
