public import Foundation

/// Files with the output that is wanted, beside the tests that hold it. `SLIPWAY_REFRESH_GOLDEN=1` writes them again, for a person to
/// read in the diff.
public struct GoldenFolder: Sendable {
    public let url: URL

    /// - Parameter file: of the tests; the folder `Golden` is beside it.
    public init(beside file: String = #filePath) {
        url = URL(fileURLWithPath: file).deletingLastPathComponent().appendingPathComponent("Golden")
    }

    public func bytes(_ name: String) throws -> [UInt8] { try [UInt8](Data(contentsOf: url.appendingPathComponent(name))) }

    /// What the file holds, for a text that should be the same.
    public func wanted(for text: String, in name: String) throws -> String {
        let file = url.appendingPathComponent(name)
        if ProcessInfo.processInfo.environment["SLIPWAY_REFRESH_GOLDEN"] == "1" {
            try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(text.utf8).write(to: file)
        }
        return String(decoding: try bytes(name), as: UTF8.self)
    }
}
