import Foundation
import HostFiles
import TestSupport
import Testing

@testable import LocalCloud

/// Test hosts boot the local machines' image, which their mock has to find in the cache.
@Suite struct TestHostImageTests {
    @Test func mockIgnoresTheImageOfAnEarlierRelease() async throws {
        try await withFolder { cache in
            let current = "\(cache)/images/\(LocalImage.recipeDigest)/root"
            try disk.createFolder(current, mode: 0o755)
            // A suite that runs an earlier release builds its image later.
            try disk.createFolder("\(cache)/images/0123456789abcdef/root", mode: 0o755)
            let mocks = URL(filePath: #filePath).appending(path: "../../Mocks").standardizedFileURL.path
            let script = """
                import sys
                sys.path.insert(0, sys.argv[1])
                from machines import image
                image.ensure = lambda cache: "a new image"
                print(image.for_hosts(sys.argv[2]), end="")
                """
            let chosen = try await Tool.output("python3", ["-B", "-c", script, mocks, cache], doing: "choosing the test hosts' image")
            #expect(chosen == current)
        }
    }
}
