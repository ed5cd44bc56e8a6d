public import Foundation

/// A folder of expected outputs next to the tests that use them. `SLIPWAY_REFRESH_GOLDEN=1` rewrites the files, so that you can review the
/// diff.
public struct GoldenFolder: Sendable {
    public let url: URL

    /// - Parameter file: A test file in the same folder as `Golden`.
    public init(beside file: String = #filePath) {
        url = URL(fileURLWithPath: file).deletingLastPathComponent().appendingPathComponent("Golden")
    }

    public init(url: URL) { self.url = url }

    public func bytes(_ name: String) throws -> [UInt8] { try [UInt8](Data(contentsOf: url.appendingPathComponent(name))) }

    /// Returns the content of the golden file `name`. When refreshing, writes `text` to it first.
    public func wanted(for text: String, in name: String) throws -> String {
        let file = url.appendingPathComponent(name)
        if ProcessInfo.processInfo.environment["SLIPWAY_REFRESH_GOLDEN"] == "1" {
            try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(text.utf8).write(to: file)
        }
        return String(decoding: try bytes(name), as: UTF8.self)
    }
}
