public import ClusterModel
import Foundation
import Glibc

/// The single entry point to local files. Reads distinguish a missing file from an unreadable one, and writes survive a kill or a power
/// failure. All calls block. By default, files are created with mode 600 and folders with mode 700.
public struct FileSystem: Sendable {
    /// The operation that is about to run. `open` and `lock` change nothing on disk.
    public enum Act: String, Sendable, CaseIterable {
        case open, lock
        case createFolder, create, write, sync, link, rename, remove
    }

    /// The hint for permission errors. It comes from the caller, which knows who owns the files.
    private let accessHint: Advice?
    /// Whether to sync each new folder. False if the caller fills the folder later and syncs it then.
    let syncsNewFolders: Bool
    /// The user who is given new entries in folders they own. Nil if root must remain the owner, as on a machine's disk.
    let sudoUser: SudoUser?
    /// A hook called before every operation with its path. Tests use it to inject failures, stop the process or interleave other work.
    public var before: @Sendable (Act, String) throws -> Void
    /// The link(2) implementation. Tests replace it to simulate file systems without hard links.
    package var createLink: @Sendable (String, String) -> Int32 = { Glibc.link($0, $1) }

    public init(
        accessHint: Advice? = nil, syncsNewFolders: Bool = true, sudoUser: SudoUser? = .current,
        before: @escaping @Sendable (Act, String) throws -> Void = { _, _ in }
    ) {
        self.accessHint = accessHint
        self.syncsNewFolders = syncsNewFolders
        self.sudoUser = sudoUser
        self.before = before
    }

    /// Opens a file. Returns nil if it doesn't exist and `flags` don't create it. Writers get the checks of `OutputPath`.
    public func open(_ path: String, _ flags: Int32) throws -> Descriptor? {
        try before(flags & O_CREAT == 0 ? .open : .create, path)
        do {
            if flags & (O_WRONLY | O_RDWR | O_CREAT) == 0 { return try Descriptor(path, flags) }
            return try OutputPath(path, followsLink: flags & O_EXCL == 0, for: sudoUser).open(flags)
        } catch let error as SystemError {
            if error.isMissing { return nil }
            throw failure("opening", error)
        }
    }

    public func readAll(_ file: Descriptor) throws -> [UInt8] {
        try explained("reading") { () throws(SystemError) in try file.readAll(limit: .stored) }
    }

    /// Returns the file's content, or nil if it doesn't exist.
    public func read(_ path: String) throws -> [UInt8]? { try open(path, O_RDONLY).map(readAll) }

    public func text(_ path: String) throws -> String? { try read(path).map { String(decoding: $0, as: UTF8.self) } }

    public func status(of file: Descriptor) throws -> FileStatus {
        try explained("examining") { () throws(SystemError) in try file.status() }
    }

    /// Returns whether the file's path still refers to the open file.
    public func isCurrent(_ file: Descriptor) throws -> Bool {
        try explained("examining") { () throws(SystemError) in try file.isCurrent() }
    }

    /// Takes the file's lock. Returns false if the lock is already held, even by this process.
    public func tryLock(_ file: Descriptor) throws -> Bool {
        try before(.lock, file.path)
        return try explained("locking") { () throws(SystemError) in try file.tryLock() }
    }

    /// Blocks until the file's lock is acquired.
    public func lock(_ file: Descriptor) throws {
        try before(.lock, file.path)
        try explained("locking") { () throws(SystemError) in try file.lock() }
    }

    /// Returns nil if the path doesn't exist or can't be inspected.
    public func status(_ path: String, followsLinks: Bool = false) -> FileStatus? {
        (try? FileStatus(at: path, followsLinks: followsLinks)) ?? nil
    }

    public func exists(_ path: String) -> Bool { status(path) != nil }

    /// Returns the size in bytes, or nil if the path doesn't exist.
    public func size(_ path: String) -> Int? { status(path, followsLinks: true)?.size }

    /// Returns false for a symbolic link to a folder.
    public func isFolder(_ path: String) -> Bool { status(path)?.isFolder == true }

    /// Returns the sorted names of a folder's entries, or an empty array if the folder doesn't exist.
    public func list(_ folder: String) throws -> [String] { try entries(folder).map(\.readable).sorted() }

    /// Returns the available bytes on the path's file system, or nil if the path doesn't exist.
    public func freeBytes(_ path: String) -> UInt64? {
        var found = statvfs()
        return statvfs(path, &found) == 0 ? UInt64(found.f_bavail) * UInt64(found.f_frsize) : nil
    }

    // MARK: Errors

    func explained<Value>(_ doing: String, _ act: () throws(SystemError) -> Value) throws -> Value {
        do throws(SystemError) { return try act() } catch { throw failure(doing, error) }
    }

    func failure(_ doing: String, _ error: SystemError) -> SlipwayError {
        let hint: Advice? =
            switch error.number {
            case ENOSPC, EDQUOT: "free up space on its disk and run the same command again"
            case EACCES, EPERM, EROFS: accessHint
            default: nil
            }
        return SlipwayError(.failed, doing: "\(doing) \(error.path)", cause: error.reason, hint: hint)
    }
}
