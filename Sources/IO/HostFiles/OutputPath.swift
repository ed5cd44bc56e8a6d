import ClusterModel
import Glibc

/// A place to write to that no other user has chosen. Every file that Slipway writes on this machine is opened through one.
///
/// In a shared folder such as /tmp, another user can put a file or link at a path first, and so read the output or have it overwrite
/// something else. Such entries are refused, in every folder of the path. The last folder stays open and each operation is relative to it,
/// so changing the path after the check has no effect.
///
/// All calls block. They throw `.refused` for another user's entry, and otherwise `SystemError`.
public struct OutputPath: Sendable {
    /// The path as it was given, for messages.
    public let path: String
    /// Whether this is a link in /proc to something without a path, such as a pipe.
    public let isStream: Bool
    private let folder: OutputFolder
    private let name: String
    private let sudoUser: SudoUser?

    /// - Parameters:
    ///   - followsLink: Whether a link in the last component stands for its target, which doesn't have to exist.
    ///   - folderMode: The permissions of missing folders, before the umask. If nil, a missing folder is an error.
    ///   - sudoUser: The user who is given new entries in folders they own.
    public init(_ path: String, followsLink: Bool = true, creatingFolders folderMode: UInt16? = nil, for sudoUser: SudoUser? = .current)
        throws
    {
        guard !path.isEmpty else { throw SystemError(path, ENOENT) }
        var folders = [try OutputFolder(rootOf: path)]
        var rest = Self.names(in: path.hasPrefix("/") ? path : try Self.currentFolder(for: path) + "/" + path)[...]
        var links = 0
        var last = "."
        var isStream = false
        while let name = rest.popFirst(), let folder = folders.last {
            if name == ".." && folders.count > 1 { folders.removeLast() }
            if name == "." || name == ".." { continue }
            var entry = rest.isEmpty && !followsLink ? nil : try folder.entry(name)
            if entry == nil, !rest.isEmpty, let folderMode {
                _ = try SudoUser.createFolder(name, in: folder.descriptor, mode: folderMode, for: sudoUser)
                entry = try folder.entry(name)
            }
            if let entry, let target = entry.linkTarget {
                isStream = folder.isProc && rest.isEmpty && !target.hasPrefix("/")
                // Links such as /proc/PID/root lead somewhere else than their text says.
                if !folder.isProc || rest.isEmpty && !isStream {
                    links += 1
                    // The same limit as the kernel's.
                    guard links <= 40 else { throw SystemError(path, ELOOP) }
                    if target.hasPrefix("/") { folders.removeLast(folders.count - 1) }
                    rest = Self.names(in: target) + rest
                    continue
                }
            }
            if rest.isEmpty { last = name } else { folders.append(try folder.entering(name, entry)) }
        }
        self.init(path: path, isStream: isStream, folder: folders[folders.count - 1], name: last, sudoUser: sudoUser)
    }

    private init(path: String, isStream: Bool, folder: OutputFolder, name: String, sudoUser: SudoUser?) {
        self.path = path
        self.isStream = isStream
        self.folder = folder
        self.name = name
        self.sudoUser = sudoUser
    }

    /// Throws if the path leads through another user's entry. Any other problem is left to the code that uses the path.
    public static func check(_ path: String) throws {
        do { _ = try OutputPath(path) } catch is SystemError {}
    }

    /// The absolute path, without links.
    public var resolved: String { folder.path(of: name) }

    /// Returns the place of a lock or temporary file in the same folder.
    public func appending(_ suffix: String) -> OutputPath {
        OutputPath(path: resolved + suffix, isStream: false, folder: folder, name: name + suffix, sudoUser: sudoUser)
    }

    /// Returns nil if nothing is there.
    public func status() throws -> FileStatus? { try folder.entry(name)?.status }

    /// Opens the file, and fails if it is a link. With `O_CREAT`, the rule of `SudoUser` applies to it.
    public func open(_ flags: Int32, mode: UInt16 = 0o600) throws -> Descriptor {
        let file = try openChecked(flags, mode: mode)
        if flags & O_CREAT != 0 { sudoUser?.adopt(name, in: folder.descriptor) }
        return file
    }

    private func openChecked(_ flags: Int32, mode: UInt16) throws -> Descriptor {
        func open(_ flags: Int32) throws(SystemError) -> Descriptor {
            let all = flags | O_CLOEXEC | (isStream ? 0 : O_NOFOLLOW)
            return Descriptor(taking: try SystemError.check(path) { openat(folder.descriptor.number, name, all, mode_t(mode)) }, path)
        }
        let creates = flags & O_CREAT != 0
        while true {
            do {
                // A new file needs no check, and some network file systems would show another owner.
                if creates { return try open(flags | O_EXCL) }
            } catch {
                guard error.number == EEXIST else { throw error }
            }
            // Check before opening too, because opening another user's pipe would block.
            _ = try status()
            guard flags & O_EXCL == 0 else { throw SystemError(path, EEXIST) }
            do {
                let file = try open(flags & ~O_CREAT)
                try folder.check(try file.status(), of: name)
                return file
            } catch let error as SystemError where creates && error.number == ENOENT {
                continue
            }
        }
    }

    /// Creates a folder here. Returns false if something is already there.
    func createFolder(mode: UInt16) throws(SystemError) -> Bool {
        try SudoUser.createFolder(name, in: folder.descriptor, mode: mode, for: sudoUser)
    }

    /// Replaces whatever is at `other`, without following a link there.
    public func rename(to other: OutputPath) throws(SystemError) {
        try SystemError.check(other.path) { renameat(folder.descriptor.number, name, other.folder.descriptor.number, other.name) }
    }

    /// Returns whether a file was removed.
    @discardableResult
    public func remove() -> Bool { unlinkat(folder.descriptor.number, name, 0) == 0 }

    /// Splits a path into its components. A trailing slash demands a folder, so it becomes a last `.`.
    private static func names(in path: String) -> [String] {
        path.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) } + (path.hasSuffix("/") ? ["."] : [])
    }

    private static func currentFolder(for path: String) throws(SystemError) -> String {
        guard let text = getcwd(nil, 0) else { throw SystemError(path) }
        defer { free(text) }
        return String(cString: text)
    }
}
