import Foundation
import TestSupport
import TestTiers
import Testing

/// Runs the script behind `make test-hetzner` against the mock. Part of `make test-long`.
@Suite(
    "HetznerProofTests", .tier(.long), .serialized, .harness("hetzner-proof"),
    .needsMachines)
struct HetznerProofTests {
    /// The steps that need a kernel of their own, or programs that no package provides.
    private static let impossible = "cgroup-v2,apparmor,metrics,network-policy,volume,load-balancer"

    private struct Proof {
        let mock: HetznerMock
        let harness: Harness

        var folder: String { "\(harness.folder)/proof" }

        /// Runs the script, and prints each step's result as it appears.
        func run(_ options: [String], input: String = "") async throws -> ProgramResult {
            let result = try await harness.run(
                "\(Manual.root.path)/scripts/testing/test-hetzner", ["--access", HetznerMock.hostRange, "--out", folder] + options,
                input: Array(input.utf8), environment: mock.environment.merging(["SLIPWAY_TEST_BINARY": harness.binary]) { $1 }
            ) { script in
                var shown = 0
                _ = try await until(within: .seconds(3600), every: .seconds(1), "the script ends") { () async throws -> Bool? in
                    let hasEnded = !script.isRunning
                    let lines = script.output.split(separator: "\n").filter { $0.hasPrefix("  ") && $0.contains(#/ (?:passed|FAILED) /#) }
                    for line in lines.dropFirst(shown) { harness.say("|\(line)") }
                    shown = lines.count
                    return hasEnded ? true : nil
                }
            }
            try check(!(result.output + result.errors).contains(mock.token), "the script printed the token")
            return result
        }

        /// Returns the only run's report, and saves it with the log as artifacts.
        func takeReport() throws -> String {
            let files = FileManager.default
            let name = try unwrap(try files.contentsOfDirectory(atPath: folder).first, "there is no report")
            try files.createDirectory(atPath: harness.artifacts, withIntermediateDirectories: true)
            try files.copyItem(atPath: "\(folder)/\(name)", toPath: "\(harness.artifacts)/\(name)")
            defer { try? files.removeItem(atPath: folder) }
            return try String(contentsOfFile: "\(folder)/\(name)/report.txt", encoding: .utf8)
        }

        func expectEmptyProject() async throws {
            let left = try await mock.resources()
            try check(left.isEmpty, "the project still has \(left)")
        }
    }

    private func withProof(_ name: String = #function, _ body: (Proof) async throws -> Void) async throws {
        try await withHarness(name) { harness in
            try await HetznerMock.withMachines(harness) { mock in try await body(Proof(mock: mock, harness: harness)) }
        }
    }

    @Test("nothing is created without consent, and a run that is out of time leaves nothing behind")
    func proofCleansUp() async throws {
        try await withProof { proof in
            let options = ["--assets", proof.harness.mirror]
            let declined = try await proof.run(options, input: "y\n").expect(1)
            for part in ["EUR an hour", "delete cluster slipway-test-", "Nothing was created"] {
                try check(declined.output.contains(part), "'\(part)' is missing:\(declined.outputTail)")
            }
            let soldOut = try await proof.run(options + ["--types", "cpx22,cx33", "--yes"]).expect(1)
            try check(soldOut.output.contains("cx33 isn't available in fsn1"), "a sold-out type was accepted:\(soldOut.outputTail)")
            let changes = try await proof.mock.changes()
            try check(changes.isEmpty, "without consent, it sent \(changes)")

            // The create can't finish within these 36 seconds.
            try await proof.mock.set(["createSeconds": 40])
            try await proof.run(options + ["--hours", "0.01", "--yes"]).expect(1)
            let report = try proof.takeReport()
            let hasCreated = try await proof.mock.changes().contains("POST /networks")
            try check(report.contains("out of time") && hasCreated, "the report is:\n\(report)")
            try await proof.expectEmptyProject()
        }
    }

    @Test("every step that the mock can support passes, and nothing is left")
    func proofPasses() async throws {
        try await withProof { proof in
            let harness = proof.harness
            // A new account's limit.
            try await proof.mock.set(["serverLimit": 5])
            let (image, archive) = ("slipway.example/busybox:1", "\(harness.folder)/busybox.tar")
            try await PodImage.make(image, of: harness.busybox, into: archive, harness)
            let assets = try await proof.mock.publish(try await PodImage.mirrorWithAddons(harness))
            let result = try await proof.run(
                [
                    "--assets", assets, "--outside-url", "\(assets)/stable.txt", "--image", image, "--load", archive,
                    "--skip", Self.impossible,
                ], input: "yes\n")
            let report = try proof.takeReport()
            try result.expect(0)
            try check(report.contains(" 0 failed, 6 skipped") && !report.contains("198.19.254."), "the report is wrong:\n\(report)")
            try await proof.expectEmptyProject()
        }
    }
}
