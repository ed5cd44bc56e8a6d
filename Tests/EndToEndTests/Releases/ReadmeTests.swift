import ClusterModel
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
            let quickStart = try Manual.examples("sh", in: "docs/start/local.md", under: "A cluster with a web page")[0]
            let readme = try Manual.examples("sh", in: "README.md", under: "Create a cluster")[0]
            let load = Setup.usesOfficialSource ? "" : try await loadInBackground(harness)
            let commands = ["cd \(harness.folder)", load, quickStart, "slipway get spec demo -o json >spec.json", readme]
            let source = Setup.usesOfficialSource ? AssetsSpec.official : harness.mirror
            let result = try await harness.run(
                "bash", ["-euxo", "pipefail", "-c", commands.joined(separator: "\n")],
                environment: [
                    "PATH": "\(URL(filePath: harness.binary).deletingLastPathComponent().path):\(harness.environment["PATH"] ?? "")",
                    "SLIPWAY_STATE": "\(harness.folder)/state-readme", "SLIPWAY_ASSETS": source,
                    "SLIPWAY_LOCAL_EGRESS": "\(Setup.usesOfficialSource)",
                ], limit: .seconds(Setup.usesOfficialSource ? 1800 : 900))
            try result.expect(0)
            try check(result.output.contains("Welcome to nginx!"), "there is no page:\(result.outputTail)")
            try check(result.output.contains("demo-nodes-a-1"), "kubectl shows no node:\(result.outputTail)")
            let spec = try JSONDecoder().decode(JSONValue.self, from: Data(contentsOf: URL(filePath: "\(harness.folder)/spec.json")))[
                "spec"]
            try check(spec?["assets"]?["source"]?.text == source, "the cluster has fallen back to another source")
            let minor = Setup.usesOfficialSource ? SupportedVersions.example.minor : Setup.release?.minor ?? 0
            try check(result.output.contains(" v1.\(minor)."), "the nodes don't run 1.\(minor):\(result.outputTail)")
        }
    }

    /// Returns commands that load the web server's image, in place of a registry that would already have it.
    private func loadInBackground(_ harness: Harness) async throws -> String {
        let archive = "\(harness.folder)/nginx.tar"
        try await PodImage.make(
            "nginx:1.29", of: harness.busybox, page: "Welcome to nginx!",
            entry: #"["/bin/busybox", "httpd", "-f", "-p", "80", "-h", "/www"]"#, into: archive, harness)
        return """
            (until slipway load image demo \(archive) --yes --lock-timeout 5m; do sleep 1; done) >/dev/null 2>&1 &
            trap "kill $! 2>/dev/null || :" EXIT
            """
    }
}
