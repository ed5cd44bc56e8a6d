import ClusterModel
import Foundation
import HostFiles

/// Adds host keys to the user's known_hosts file.
enum KnownHostsFile {
    static func add(_ keys: [UnknownHostKey]) throws {
        for (path, keys) in Dictionary(grouping: keys, by: \.file) {
            do {
                let file = try OutputPath(path, creatingFolders: 0o700)
                var bytes = try file.status() == nil ? [] : try file.open(O_RDONLY).readAll(limit: .document)
                if let last = bytes.last, last != UInt8(ascii: "\n") { bytes.append(UInt8(ascii: "\n")) }
                try UserFile.write(bytes + keys.flatMap { "\($0.name) \($0.key)\n".utf8 }, to: path)
            } catch let error where !(error is SlipwayError) {
                throw SlipwayError(
                    .failed, doing: "adding host keys to \(path)", cause: (error as? SystemError)?.reason ?? "\(error)",
                    hint: "make the file writable, or put each host's `hostKey` into the spec")
            }
        }
    }
}
