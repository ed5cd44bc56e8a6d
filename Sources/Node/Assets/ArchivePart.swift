import ClusterModel
import HostFiles

/// A stretch of an archive. Image layers can be larger than memory allows, so they stay in their files.
enum ArchivePart: Sendable {
    case bytes([UInt8])
    case file(AssetFile)

    var size: Int {
        switch self {
        case .bytes(let bytes): bytes.count
        case .file(let file): file.size
        }
    }
}

extension [ArchivePart] {
    /// Passes the content to `consume` piece by piece. Blocks while it reads.
    func stream(to consume: ([UInt8]) throws -> Void) throws {
        for part in self {
            switch part {
            case .bytes(let bytes): try consume(bytes)
            case .file(let file):
                let source = try Descriptor(reading: file.path)
                var piece = [UInt8](repeating: 0, count: 1 << 20)
                while case let count = try source.read(&piece), count > 0 { try consume([UInt8](piece[..<count])) }
            }
        }
    }
}
