/// Creates folders that don't have to survive a power failure. `FileSystem.createFolder` creates those that do.
public enum Folders {
    /// Works like `mkdir -p`, with the rules of `OutputPath` and `SudoUser`.
    /// - Parameter mode: the permissions of new folders, before the umask.
    public static func create(_ path: String, mode: UInt16 = 0o777, for user: SudoUser? = .current) throws {
        _ = try OutputPath(path.isEmpty ? path : path + "/", creatingFolders: mode, for: user)
    }
}
