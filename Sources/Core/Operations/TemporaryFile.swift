import ClusterModel
import Foundation
import Glibc

/// An unlinked temporary file.
final class TemporaryFile: Sendable {
    private let descriptor: Int32

    /// A path that is valid while this process has the file open.
    var path: String { "/proc/\(getpid())/fd/\(descriptor)" }

    init() throws {
        let name = "\(FileManager.default.temporaryDirectory.path)/slipway-\(UUID().uuidString)"
        descriptor = Glibc.open(name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw Self.failure("creating a temporary file") }
        unlink(name)
    }

    deinit { close(descriptor) }

    func append(_ bytes: [UInt8]) throws {
        var written = 0
        while written < bytes.count {
            let count = bytes[written...].withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
            if count >= 0 { written += count } else if errno != EINTR { throw Self.failure("writing a temporary file") }
        }
    }

    /// The size in bytes. Leaves the file offset at the end, where `append` writes.
    var size: Int { Int(lseek(descriptor, 0, SEEK_END)) }

    /// Reads `count` bytes from `offset`, or fewer at the end of the file.
    func read(from offset: Int, count: Int) throws -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        var done = 0
        while done < count {
            let got = bytes[done...].withUnsafeMutableBytes { pread(descriptor, $0.baseAddress, $0.count, off_t(offset + done)) }
            if got == 0 { break }
            if got > 0 { done += got } else if errno != EINTR { throw Self.failure("reading a temporary file") }
        }
        return Array(bytes.prefix(done))
    }

    private static func failure(_ doing: String) -> SlipwayError {
        SlipwayError(
            .failed, doing: doing, cause: String(cString: strerror(errno)), hint: "set $TMPDIR to a folder with enough free space")
    }
}
