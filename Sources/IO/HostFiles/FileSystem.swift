import ClusterModel
import Foundation
import Glibc

/// The one way to this host's files: reads that tell a missing file from an unreadable one, and changes that last through a
/// kill and a power failure. All calls block. Files are made with mode 600 and folders with 700 unless a call says otherwise.
public struct FileSystem: Sendable {
    /// What is about to be done. The first two change nothing on disk.
    public enum Act: String, Sendable, CaseIterable {
        case open, lock
        case createFolder, create, write, sync, link, rename, remove
    }

    /// What helps when rights are missing: the caller knows whose files these are.
    private let accessHint: String?
    /// False where a folder is only good with what is laid into it later, and synced then.
    let syncsNewFolders: Bool
    /// Receives the new entries in their own folders. Nil where ownership must stay root's, as on a machine's disk.
    let sudoUser: SudoUser?
    /// Called before every act, with its path. Tests fail it, stop the process or let others act here.
    public var before: @Sendable (Act, String) throws -> Void
    /// As link(2). Tests have file systems without it.
    package var createLink: @Sendable (String, String) -> Int32 = { Glibc.link($0, $1) }

    public init(
        accessHint: String? = nil, syncsNewFolders: Bool = true, sudoUser: SudoUser? = .current,
        before: @escaping @Sendable (Act, String) throws -> Void = { _, _ in }
    ) {
        self.accessHint = accessHint
        self.syncsNewFolders = syncsNewFolders
        self.sudoUser = sudoUser
        self.before = before
    }

    /// Nil when there is no such file (and `flags` do not make it).
    public func open(_ path: String, _ flags: Int32) throws -> Descriptor? {
        try before(flags & O_CREAT == 0 ? .open : .create, path)
        do throws(SystemError) {
            let file = try Descriptor(path, flags)
            if flags & O_CREAT != 0 { sudoUser?.adopt(path) }
            return file
        } catch {
            if error.isMissing { return nil }
            throw failure("opening", error)
        }
    }

    public func readAll(_ file: Descriptor) throws -> [UInt8] { try explained("reading") { () throws(SystemError) in try file.readAll() } }

    /// Nil when there is no such file.
    public func read(_ path: String) throws -> [UInt8]? { try open(path, O_RDONLY).map(readAll) }

    public func text(_ path: String) throws -> String? { try read(path).map { String(decoding: $0, as: UTF8.self) } }

    public func status(of file: Descriptor) throws -> FileStatus {
        try explained("examining") { () throws(SystemError) in try file.status() }
    }

    /// True when the open file is still the one at its path.
    public func isCurrent(_ file: Descriptor) throws -> Bool {
        try explained("examining") { () throws(SystemError) in try file.isCurrent() }
    }

    /// Takes the file's lock. False when somebody else has it, also within this process.
    public func tryLock(_ file: Descriptor) throws -> Bool {
        try before(.lock, file.path)
        return try explained("locking") { () throws(SystemError) in try file.tryLock() }
    }

    /// Takes the lock as soon as it is free.
    public func lock(_ file: Descriptor) throws {
        try before(.lock, file.path)
        try explained("locking") { () throws(SystemError) in try file.lock() }
    }

    /// Nil when there is nothing, or nothing that can be looked at.
    public func status(_ path: String, followsLinks: Bool = false) -> FileStatus? {
        (try? FileStatus(at: path, followsLinks: followsLinks)) ?? nil
    }

    public func exists(_ path: String) -> Bool { status(path) != nil }

    /// Nil when there is nothing.
    public func size(_ path: String) -> Int? { status(path, followsLinks: true)?.size }

    /// Not through a link.
    public func isFolder(_ path: String) -> Bool { status(path)?.isFolder == true }

    /// Names of what is in a folder, sorted. Empty when there is no such folder.
    public func list(_ folder: String) throws -> [String] { try entries(folder).map(\.readable).sorted() }

    /// Bytes that root can still use at the path, nil when nothing is there.
    public func freeBytes(_ path: String) -> UInt64? {
        var found = statvfs()
        return statvfs(path, &found) == 0 ? UInt64(found.f_bavail) * UInt64(found.f_frsize) : nil
    }

    // MARK: Failing

    func explained<Value>(_ doing: String, _ act: () throws(SystemError) -> Value) throws -> Value {
        do throws(SystemError) { return try act() } catch { throw failure(doing, error) }
    }

    func failure(_ doing: String, _ error: SystemError) -> SlipwayError {
        let hint: String? =
            switch error.number {
            case ENOSPC, EDQUOT: "free up space on its disk and run the same command again"
            case EACCES, EPERM, EROFS: accessHint
            default: nil
            }
        return SlipwayError(.failed, doing: "\(doing) \(error.path)", cause: error.reason, hint: hint)
    }
}
