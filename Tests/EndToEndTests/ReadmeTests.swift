import Foundation
import TestSupport
import TestTiers
import Testing

/// Runs the first commands that a new user types.
@Suite("ReadmeTests", .serialized, .harness("readme"), .needsMachines)
struct ReadmeTests {
    @Test("the quick start and the commands of the README run when they are pasted as a whole")
    func quickStartCommandsRun() async throws {
        try await withHarness { harness in
            let commands =
                try Manual.examples("sh", in: "docs/start/local.md", under: "A cluster with a web page")[0]
                + Manual.examples("sh", in: "README.md", under: "Create a cluster")[0]
            // Load the image in the background, in place of a registry that would already have it.
            let archive = "\(harness.folder)/nginx.tar"
            try await PodImage.make(
                "nginx:1.29", of: harness.busybox, page: "Welcome to nginx!",
                entry: #"["/bin/busybox", "httpd", "-f", "-p", "80", "-h", "/www"]"#, into: archive, harness)
            let load = """
                cd \(harness.folder)
                (until slipway load image demo \(archive) --yes --lock-timeout 5m; do sleep 1; done) >/dev/null 2>&1 &
                trap "kill $! 2>/dev/null || :" EXIT

                """
            let result = try await harness.run(
                "bash", ["-euxo", "pipefail", "-c", load + commands],
                environment: [
                    "PATH": "\(URL(filePath: harness.binary).deletingLastPathComponent().path):\(harness.environment["PATH"] ?? "")",
                    "SLIPWAY_STATE": "\(harness.folder)/state-readme", "SLIPWAY_ASSETS": harness.mirror,
                ], limit: .seconds(900))
            try result.expect(0)
            try check(result.output.contains("Welcome to nginx!"), "there is no page:\(result.outputTail)")
            try check(result.output.contains("demo-nodes-a-1"), "kubectl shows no node:\(result.outputTail)")
        }
    }
}
