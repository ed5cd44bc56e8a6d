import Foundation
import Glibc

extension Descriptor {
    /// Creates an unlinked temporary file, which disappears when its last descriptor closes, even after a crash.
    public static func temporary() throws(SystemError) -> Descriptor {
        let name = "\(FileManager.default.temporaryDirectory.path)/slipway-\(UUID().uuidString)"
        let file = try Descriptor(name, O_RDWR | O_CREAT | O_EXCL)
        unlink(name)
        return file
    }

    /// A path to the file that is valid while the descriptor is open, even if the file is unlinked.
    public var openPath: String { "/proc/\(getpid())/fd/\(number)" }

    /// Opens the same file again for reading from the start.
    public func reopened() throws(SystemError) -> Descriptor { try Descriptor(reading: openPath) }
}
