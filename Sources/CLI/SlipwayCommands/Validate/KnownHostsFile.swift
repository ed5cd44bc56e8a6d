import ClusterModel
import Foundation
import HostFiles

/// Adds host keys to the user's known_hosts file.
enum KnownHostsFile {
    static func add(_ keys: [UnknownHostKey]) throws {
        for (path, keys) in Dictionary(grouping: keys, by: \.file) {
            // If this fails, the write reports the problem.
            try? Folders.create((path as NSString).deletingLastPathComponent, mode: 0o700)
            do throws(UserFile.Problem) {
                var bytes = FileManager.default.fileExists(atPath: path) ? try UserFile.read(path) : []
                if let last = bytes.last, last != UInt8(ascii: "\n") { bytes.append(UInt8(ascii: "\n")) }
                try UserFile.write(bytes + keys.flatMap { "\($0.name) \($0.key)\n".utf8 }, to: path)
            } catch {
                throw SlipwayError(
                    .failed, doing: "adding host keys to \(path)", cause: error.description,
                    hint: "make the file writable, or put each host's `hostKey` into the spec")
            }
        }
    }
}
