import Glibc

/// Creates folders that don't have to survive a power failure. `FileSystem.createFolder` creates those that do.
public enum Folders {
    /// Works like `mkdir -p`, and applies the rule of `SudoUser` to each new folder.
    /// - Parameter mode: the permissions of new folders, before the umask.
    public static func create(_ path: String, mode: UInt16 = 0o777) throws(SystemError) {
        do throws(SystemError) {
            try createLast(path, mode: mode)
        } catch {
            guard error.number == ENOENT, let slash = path.lastIndex(of: "/"), slash > path.startIndex else { throw error }
            try create(String(path[..<slash]), mode: mode)
            try createLast(path, mode: mode)
        }
    }

    private static func createLast(_ path: String, mode: UInt16) throws(SystemError) {
        if mkdir(path, mode_t(mode)) == 0 {
            SudoUser.current?.adopt(path)
            return
        }
        let error = SystemError(path)
        guard error.number == EEXIST, try FileStatus(at: path, followsLinks: true)?.isFolder == true else { throw error }
    }
}
