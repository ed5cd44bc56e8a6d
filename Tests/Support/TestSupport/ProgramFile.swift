import Foundation

/// A program that a test has written, and runs.
public enum ProgramFile {
    /// `F_SETLEASE` of fcntl(2), which the C library declares only for GNU's own programs.
    private static let setLease: Int32 = 1024

    /// Lets it be run, once it is open for writing nowhere. While this process starts another one, that has all its files open for a moment, and
    /// Linux starts no program that anybody may still write to.
    public static func finish(_ path: String) throws {
        try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: path)
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw CocoaError(.fileReadNoSuchFile) }
        defer { close(file) }
        // Nobody gets a lease for reading while there is a writer.
        while fcntl(file, setLease, Int32(F_RDLCK)) != 0, errno == EAGAIN { usleep(200) }
        // Given back at once: whoever writes to the file again would have this process ended by a signal.
        _ = fcntl(file, setLease, Int32(F_UNLCK))
    }
}
