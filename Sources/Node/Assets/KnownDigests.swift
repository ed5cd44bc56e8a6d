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
        let record = CacheRecord(path, in: folder)
        if let text = record.read(), text.hasPrefix(identity), let digest = SHA256Text.parse(String(text.dropFirst(identity.count))) {
            return (digest, status.size)
        }
        let found = try SHA256Text.ofFile(path)
        record.write(identity + found.digest)
        return found
    }
}
