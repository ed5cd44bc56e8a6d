import Foundation
import Testing

/// Checks what the GitHub workflows run, because whoever can move a tag could otherwise change a release.
@Suite struct WorkflowTests {
    private static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        .appendingPathComponent("../../.github/workflows").standardized

    private func text(_ name: String) throws -> String { try String(contentsOf: Self.folder.appendingPathComponent(name), encoding: .utf8) }

    @Test func actionsAndImagesArePinned() throws {
        let all = try FileManager.default.contentsOfDirectory(atPath: Self.folder.path).map(text).joined(separator: "\n")
        let references = all.matches(of: /(?:uses|image): (\S+)/).map { String($0.1) }
        let movable = references.filter { $0.wholeMatch(of: /.+@(?:[0-9a-f]{40}|sha256:[0-9a-f]{64})/) == nil }
        #expect(!references.isEmpty && movable == [])
    }

    @Test func releasesHaveProvenance() throws {
        #expect(try text("release.yml").contains("uses: actions/attest-build-provenance@"))
    }
}
