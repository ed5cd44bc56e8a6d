import Foundation
import Testing

@Suite struct LoadImageTests {
    @Test func previewCountsALostArchiveAsAChange() async throws {
        try await Shell.withCluster { shell in
            let load = try shell.loadArguments(for: "web:1")
            let preview = load + ["--detailed-exit-code"]
            try #require(await shell.run(load + ["--yes"]).code == 0)
            #expect(await shell.run(preview).code == 0)

            let files = try FileManager.default.subpathsOfDirectory(atPath: shell.folder)
            let part = try #require(files.first { $0.hasSuffix("/0000.part") })
            try FileManager.default.removeItem(atPath: "\(shell.folder)/\(part)")
            #expect(await shell.run(preview).code == 2)

            try #require(await shell.run(load + ["--yes"]).code == 0)
            #expect(await shell.run(preview).code == 0)
        }
    }
}
