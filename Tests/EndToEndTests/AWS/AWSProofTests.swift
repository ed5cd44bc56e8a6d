import Foundation
import Glibc
import TestSupport
import TestTiers
import Testing

/// Runs the script behind `make test-aws` against the mock. Part of `make test-long`.
@Suite(
    "AWSProofTests", .tier(.long), .serialized, .harness("aws-proof"),
    .needsMachines)
struct AWSProofTests {
    /// The steps that need a kernel of their own, AWS's metadata address, or programs that no package provides.
    private static let impossible = "cgroup-v2,apparmor,no-metadata,metrics,network-policy,volume,snapshot,load-balancer"

    private struct Proof {
        let cluster: AWSCluster
        /// The account's resources before the script ran.
        let before: String

        var folder: String { "\(cluster.harness.folder)/proof" }

        func run(
            _ options: [String], input: String = "", meanwhile: (RunningProgram) async throws -> Void = { _ in }
        ) async throws -> ProgramResult {
            try await cluster.store.run(
                "\(Manual.root.path)/scripts/testing/test-aws", ["--access", "10.0.0.0/8", "--out", folder] + options,
                input: Array(input.utf8),
                limit: .seconds(3600), meanwhile: meanwhile)
        }

        /// Returns the only run's report, and saves it with the log as artifacts.
        func takeReport() throws -> String {
            let files = FileManager.default
            let name = try unwrap(try files.contentsOfDirectory(atPath: folder).first, "there is no report")
            try files.createDirectory(atPath: cluster.harness.artifacts, withIntermediateDirectories: true)
            try files.copyItem(atPath: "\(folder)/\(name)", toPath: "\(cluster.harness.artifacts)/\(name)")
            defer { try? files.removeItem(atPath: folder) }
            return try String(contentsOfFile: "\(folder)/\(name)/report.txt", encoding: .utf8)
        }

        func expectAccountUnchanged() async throws {
            let after = try await cluster.listing()
            try check(after == before, "the account has changed:\n\(after)")
        }
    }

    private func withProof(_ body: (Proof) async throws -> Void) async throws {
        try await withHarness { harness in
            try await AWSMock.with(harness) { mock in
                var store = Store(harness: harness, name: "unused", mock: mock)
                store.variables = [
                    "SLIPWAY_TEST_BINARY": harness.binary, "SLIPWAY_TEST_S3_PYTHON": try AWSMock.python, "AWS_REGION": "us-east-1",
                ]
                let cluster = AWSCluster(store: store, mock: mock)
                try await body(Proof(cluster: cluster, before: try await cluster.listing()))
            }
        }
    }

    @Test("every step that the mock can support passes, and nothing is left")
    func proofPasses() async throws {
        try await withProof { proof in
            let (harness, mock) = (proof.cluster.harness, proof.cluster.mock)
            let (image, archive) = ("slipway.example/busybox:1", "\(harness.folder)/busybox.tar")
            try await PodImage.make(image, of: harness.busybox, into: archive, harness)
            let assets = try await mock.publish(try await PodImage.mirrorWithAddons(harness))
            let webhook = Setup.environment["SLIPWAY_TEST_POD_IDENTITY"]
            let result = try await proof.run(
                [
                    "--assets", assets, "--outside-url", "\(assets)/stable.txt", "--image", image, "--load", archive,
                    "--skip", Self.impossible, "--also", webhook == nil ? "spot,keeper" : "spot,pod-role,keeper",
                ] + (webhook.map { ["--load", $0] } ?? []), input: "yes\n")
            let report = try proof.takeReport()
            for line in report.split(separator: "\n") { harness.say("| \(line)") }
            try result.expect(0)
            try check(report.contains(" 0 failed, 8 skipped") && !report.contains("123456789012"), "the report is wrong")
            try await proof.expectAccountUnchanged()
        }
    }

    @Test("nothing is created without consent, and a failure or Ctrl-C leaves nothing behind")
    func proofCleansUp() async throws {
        try await withProof { proof in
            let mock = proof.cluster.mock
            let options = ["--assets", proof.cluster.harness.mirror]
            let declined = try await proof.run(options, input: "y\n").expect(1)
            for part in ["Account: 123456789012", "USD an hour", "delete cluster slipway-test-", "Nothing was created"] {
                try check(declined.output.contains(part), "'\(part)' is missing:\(declined.outputTail)")
            }
            for bad in [["--zones", "us-east-1a,us-east-1b,us-east-1c,us-east-1z"], ["--skip", "deploy"], ["--load", "/nonexistent"]] {
                let refused = try await proof.run(options + bad + ["--yes"])
                try check(refused.status != 0 && !refused.output.contains("Price:"), "\(bad) was accepted")
            }
            let changes = AWSCalls.changing(try await mock.query("calls", as: [String: Int].self))
            try check(changes.isEmpty, "without consent, it called \(changes.keys.sorted())")

            // The roles already exist when AWS refuses the VPC.
            let refusal = #""kind": "refuse", "code": "VpcLimitExceeded", "message": "123456789012 at 198.51.100.9""#
            try await mock.post("fault", #"{"operation": "ec2:CreateVpc", "call": 1, "count": 9, \#(refusal)}"#)
            try await proof.run(options + ["--yes"]).expect(1)
            let failed = try proof.takeReport()
            try check(failed.contains("VpcLimitExceeded") && failed.contains("ACCOUNT at ADDRESS"), "the report is:\n\(failed)")
            try await proof.expectAccountUnchanged()
            try await mock.post("nofault")

            try await proof.run(options + ["--yes"]) { script in
                _ = try await until("an instance is launched") { () async throws -> Bool? in
                    try check(script.isRunning, "the script has ended: \(script.output)")
                    return try await mock.query("calls", as: [String: Int].self).keys.contains { $0.hasSuffix("RunInstances") } ? true : nil
                }
                script.send(SIGINT)
                _ = try await until("the cleanup starts") { script.output.contains("delete ...") ? true : nil }
                script.send(SIGINT)
            }.expect(130)
            let interrupted = try proof.takeReport()
            try check(interrupted.contains("interrupted"), "the report is:\n\(interrupted)")
            try await proof.expectAccountUnchanged()
        }
    }
}
