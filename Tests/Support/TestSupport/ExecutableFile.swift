import Foundation

/// Prepares a file that a test has written for execution.
public enum ExecutableFile {
    /// `F_SETLEASE` from fcntl(2), which glibc only declares with `_GNU_SOURCE`.
    private static let setLease: Int32 = 1024

    /// Makes the file executable and waits until no process has it open for writing. A child that is being spawned briefly holds all of
    /// this process's files, and Linux refuses to execute a file that is open for writing.
    public static func finish(_ path: String) throws {
        try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: path)
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw CocoaError(.fileReadNoSuchFile) }
        defer { close(file) }
        // A read lease is only granted when there are no writers.
        while fcntl(file, setLease, Int32(F_RDLCK)) != 0, errno == EAGAIN { usleep(200) }
        // Release the lease at once, or the next write to the file would terminate this process with a signal.
        _ = fcntl(file, setLease, Int32(F_UNLCK))
    }
}
