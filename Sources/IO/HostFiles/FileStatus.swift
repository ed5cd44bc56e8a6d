public import Foundation
import Glibc

/// A file's metadata, as reported by stat(2).
public struct FileStatus: Sendable, Equatable {
    public enum Kind: Sendable { case file, folder, link, other }

    public var kind: Kind
    /// The permission bits.
    public var mode: UInt16
    public var owner: UInt32
    public var group: UInt32
    public var device: UInt64
    public var inode: UInt64
    /// The size in bytes.
    public var size: Int
    /// When the content was last written.
    public var modified: Date
    /// When the content or the metadata last changed. Unlike `modified`, no program can set this.
    public var changed: Date

    public var isFolder: Bool { kind == .folder }

    public func isSameFile(as other: FileStatus) -> Bool { inode == other.inode && device == other.device }

    /// Returns nil if nothing exists at the path.
    public init?(at path: String, followsLinks: Bool = false) throws(SystemError) {
        var found = stat()
        guard (followsLinks ? stat(path, &found) : lstat(path, &found)) == 0 else {
            let error = SystemError(path)
            if error.isMissing { return nil }
            throw error
        }
        self.init(found)
    }

    init(_ found: stat) {
        kind =
            switch found.st_mode & S_IFMT {
            case S_IFREG: .file
            case S_IFDIR: .folder
            case S_IFLNK: .link
            default: .other
            }
        mode = UInt16(found.st_mode & 0o7777)
        owner = found.st_uid
        group = found.st_gid
        device = UInt64(found.st_dev)
        inode = UInt64(found.st_ino)
        size = Int(found.st_size)
        func date(_ time: timespec) -> Date { Date(timeIntervalSince1970: Double(time.tv_sec) + Double(time.tv_nsec) / 1e9) }
        modified = date(found.st_mtim)
        changed = date(found.st_ctim)
    }
}
