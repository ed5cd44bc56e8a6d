import Foundation
import HostFiles

/// A line of text in the cache, stored under a key of any length. The cache may be read-only, so a record is never required.
struct CacheRecord: Sendable {
    private let path: String

    init(_ key: String, in folder: String) { path = "\(folder)/\(SHA256Text.of(Array(key.utf8)))" }

    /// Returns nil if there is no record, or another user could have written it. Blocks.
    func read() -> String? {
        let bytes = try? OutputPath(path, followsLink: false).open(O_RDONLY).read(upTo: 256)
        return bytes.map { String(decoding: $0, as: UTF8.self) }
    }

    /// Records end with a digest, so a partial one doesn't parse and no temporary file is needed. Blocks.
    func write(_ text: String) {
        guard let target = try? OutputPath(path, followsLink: false, creatingFolders: 0o755) else { return }
        target.remove()
        try? target.open(O_WRONLY | O_CREAT | O_EXCL, mode: 0o644).write(Array(text.utf8))
    }
}
