import Glibc

/// Creates folders that don't have to survive a power failure. `FileSystem.createFolder` creates those that do.
public enum Folders {
    /// Works like `mkdir -p`, and applies the rule of `SudoUser` to each new folder.
    /// - Parameter mode: the permissions of new folders, before the umask.
    public static func create(_ path: String, mode: UInt16 = 0o777, for user: SudoUser? = .current) throws(SystemError) {
        do throws(SystemError) {
            try createLast(path, mode: mode, for: user)
        } catch {
            guard error.number == ENOENT, let slash = path.lastIndex(of: "/"), slash > path.startIndex else { throw error }
            try create(String(path[..<slash]), mode: mode, for: user)
            try createLast(path, mode: mode, for: user)
        }
    }

    private static func createLast(_ path: String, mode: UInt16, for user: SudoUser?) throws(SystemError) {
        do throws(SystemError) {
            try SudoUser.createFolder(path, mode: mode, for: user)
        } catch {
            guard error.number == EEXIST, try FileStatus(at: path, followsLinks: true)?.isFolder == true else { throw error }
        }
    }
}
