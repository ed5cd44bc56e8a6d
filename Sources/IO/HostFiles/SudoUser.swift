import Foundation
import Glibc
import Synchronization

/// The user who started this process with sudo.
///
/// Root would otherwise leave files in that user's folders that the user can't read or remove. The rule is the same everywhere: a new
/// entry in a folder that the user owns is given to the user. Entries in other folders stay root's.
public struct SudoUser: Sendable, Equatable {
    public let uid: UInt32
    public let gid: UInt32

    /// The invoking user, or nil unless this process runs as root under sudo.
    public static let current = SudoUser(environment: ProcessInfo.processInfo.environment, effectiveUser: geteuid())

    /// Held from a folder's creation to its adoption. Otherwise another thread could add an entry while root still owns the folder, and
    /// that entry would stay root's.
    private static let adoption = Mutex(())

    init?(environment: [String: String], effectiveUser: UInt32) {
        guard effectiveUser == 0, let uid = environment["SUDO_UID"].flatMap({ UInt32($0) }), uid != 0,
            let gid = environment["SUDO_GID"].flatMap({ UInt32($0) })
        else { return nil }
        self.uid = uid
        self.gid = gid
    }

    /// Calls `mkdir`, and adopts the new folder for `user`. Use this for every folder that other threads may write to.
    /// - Returns: False if the name is taken.
    static func createFolder(_ name: String, in parent: Descriptor, mode: UInt16, for user: SudoUser?) throws(SystemError) -> Bool {
        func create() throws(SystemError) -> Bool {
            if mkdirat(parent.number, name, mode_t(mode)) == 0 { return true }
            let failure = errno
            guard failure == EEXIST else { throw SystemError(parent.path, failure) }
            return false
        }
        guard let user else { return try create() }
        return try adoption.withLock { (_: inout sending ()) throws(SystemError) in
            guard try create() else { return false }
            user.changeOwner(name, in: parent.number)
            return true
        }
    }

    /// Gives a new file or folder to the user if the user owns the folder that contains it.
    ///
    /// Failures are ignored, because some file systems have no owners and the entry is still usable.
    public func adopt(_ path: String) {
        let url = URL(fileURLWithPath: path)
        guard let folder = try? Descriptor(url.deletingLastPathComponent().path, O_RDONLY | O_DIRECTORY) else { return }
        adopt(url.lastPathComponent, in: folder)
    }

    func adopt(_ name: String, in folder: Descriptor) {
        Self.adoption.withLock { _ in changeOwner(name, in: folder.number) }
    }

    private func changeOwner(_ name: String, in folder: Int32) {
        var parent = stat()
        var entry = stat()
        guard fstat(folder, &parent) == 0, parent.st_uid == uid,
            fstatat(folder, name, &entry, AT_SYMLINK_NOFOLLOW) == 0, entry.st_uid == 0,
            // A hard link may be a second name for a system file.
            entry.st_mode & S_IFMT == S_IFDIR || entry.st_nlink == 1
        else { return }
        _ = fchownat(folder, name, uid, gid, AT_SYMLINK_NOFOLLOW)
    }

    /// Adopts a new folder and everything in it.
    public func adoptTree(_ path: String) {
        adopt(path)
        // Sorting puts each folder before its contents.
        for entry in ((try? FileManager.default.subpathsOfDirectory(atPath: path)) ?? []).sorted() { adopt("\(path)/\(entry)") }
    }
}
