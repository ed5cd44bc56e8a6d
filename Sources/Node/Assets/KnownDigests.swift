import ClusterModel
import Foundation
import HostFiles

/// Remembers the SHA-256 digests of large files between runs, because hashing a release's binaries takes seconds.
///
/// Like Git's index, a record holds only while the file has the same inode, size and change time. The kernel sets the change time on every
/// write, and no program can set it back.
struct KnownDigests: Sendable {
    let folder: String
    /// Smaller files are hashed faster than a record is read.
    var minimumSize = 1 << 20
    /// A file that changed within this many seconds isn't recorded, because another write might get the same timestamp.
    var settlingSeconds = 2

    /// Returns the file's digest, and hashes the file only if it has no valid record. Blocks.
    func digest(ofFile path: String) throws(SystemError) -> (digest: String, size: Int) {
        guard let status = try FileStatus(at: path, followsLinks: true), status.size >= minimumSize,
            -status.changed.timeIntervalSinceNow >= Double(settlingSeconds)
        else { return try SHA256Text.ofFile(path) }
        let identity = "\(status.device) \(status.inode) \(status.size) \(status.changed.timeIntervalSince1970) "
        let record = "\(folder)/\(SHA256Text.of(Array(path.utf8)))"
        if let text = try? read(record), text.hasPrefix(identity), let digest = SHA256Text.parse(String(text.dropFirst(identity.count))) {
            return (digest, status.size)
        }
        let found = try SHA256Text.ofFile(path)
        // The cache may be read-only, and without a record the next run is only slower.
        try? write(identity + found.digest, to: record)
        return found
    }

    /// `OutputPath` refuses a record that another user could have written.
    private func read(_ record: String) throws -> String {
        String(decoding: try OutputPath(record, followsLink: false).open(O_RDONLY).read(upTo: 256), as: UTF8.self)
    }

    /// A partial record doesn't parse, so it needs no temporary file.
    private func write(_ text: String, to record: String) throws {
        let target = try OutputPath(record, followsLink: false, creatingFolders: 0o755)
        target.remove()
        try target.open(O_WRONLY | O_CREAT | O_EXCL, mode: 0o644).write(Array(text.utf8))
    }
}
