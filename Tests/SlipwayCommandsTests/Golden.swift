import TestSupport
import Testing

enum Golden {
    private static let files = GoldenFolder()

    static func expect(_ text: String, equals name: String, sourceLocation: SourceLocation = #_sourceLocation) throws {
        // A plan names its store, which is in a temporary folder.
        let text = text.replacing(/Store: \S*slipway-commands-[0-9A-F-]+/, with: "Store: FOLDER")
        let wanted = try files.wanted(for: text, in: name)
        #expect(text == wanted, "differs from Golden/\(name)", sourceLocation: sourceLocation)
    }
}
