import Foundation
import TestSupport
import Testing

enum Golden {
    private static let files = GoldenFolder()
    static let folder = files.url

    static func expect(_ text: String, equals name: String, sourceLocation: SourceLocation = #_sourceLocation) throws {
        let wanted = try files.wanted(for: text, in: name)
        #expect(text == wanted, "differs from Golden/\(name)", sourceLocation: sourceLocation)
    }

    /// Returns the sorted names of the inputs in a folder, without `.yaml`.
    static func inputs(_ name: String) -> [String] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder.appendingPathComponent(name).path)) ?? []
        return names.filter { $0.hasSuffix(".yaml") }.map { String($0.dropLast(5)) }.sorted()
    }

    static func input(_ name: String) throws -> [UInt8] { try files.bytes("\(name).yaml") }
}
