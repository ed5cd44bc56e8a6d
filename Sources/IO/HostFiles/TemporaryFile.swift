import ClusterModel
import Glibc

/// An unlinked temporary file whose errors tell the user how to make room.
package final class TemporaryFile: Sendable {
    package let descriptor: Descriptor

    /// A path that is valid while this process has the file open.
    package var path: String { descriptor.openPath }

    package init() throws { descriptor = try Self.explaining("creating") { try Descriptor.temporary() } }

    package func append(_ bytes: [UInt8]) throws { try Self.explaining("writing") { try descriptor.write(bytes) } }

    /// The size in bytes. Leaves the file offset at the end, where `append` writes.
    package var size: Int { Int(lseek(descriptor.number, 0, SEEK_END)) }

    /// Reads `count` bytes from `offset`, or fewer at the end of the file.
    package func read(from offset: Int, count: Int) throws -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        var done = 0
        while done < count {
            let got = try Self.explaining("reading") {
                try SystemError.check(descriptor.path) {
                    bytes[done...].withUnsafeMutableBytes { pread(descriptor.number, $0.baseAddress, $0.count, off_t(offset + done)) }
                }
            }
            if got == 0 { break }
            done += got
        }
        return Array(bytes.prefix(done))
    }

    private static func explaining<Value>(_ verb: String, _ work: () throws -> Value) throws -> Value {
        do {
            return try work()
        } catch let error as SystemError {
            throw SlipwayError(
                .failed, doing: "\(verb) a temporary file", cause: error.reason, hint: "set $TMPDIR to a folder with enough free space")
        }
    }
}
