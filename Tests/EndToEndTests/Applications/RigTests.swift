import Foundation
import TestSupport
import TestTiers
import Testing

/// Runs `Tests/Rig`, in which a real scheduler and real controllers judge Slipway's rolls.
@Suite("RigTests", .tier(.sampled), .serialized, .harness("rig"), .needsMachines)
struct RigTests {
    /// None of these waits for a timeout.
    private static let dailyStories = [
        "type-too-small", "strict-spread", "rerun-keeps-the-quorum", "pod-fits-only-during-the-surge", "compressed-lists", "single-replica",
        "image-is-gone", "api-outlives-its-database", "deploy-before-the-plan", "quota-allows-no-second-pod", "pending-revision",
        "cron-job-fits-nowhere", "failed-check-harms-no-other-pool",
    ]
    private static let dailyChartStories = ["same-as-helm", "release-loses-nothing"]
    private static let otherChartStories = [
        "adopt-and-let-go", "killed-helm", "broken-release", "move-from-manifests", "manifests-use-a-release",
        "failed-install-without-data", "rendered-keeps-passwords", "rendered-keeps-fields", "rejection-fails-the-plan", "claim-as-a-hook",
        "resumed-plan-keeps-a-rollback", "release-stays-let-go", "claims-and-secrets-are-judged", "release-needs-an-earlier-one",
        "kind-is-gone", "rebuilt-dependency", "schema-and-jobs", "smaller-workers-and-requests", "failed-move-from-manifests",
        "object-is-handed-over", "reverts-that-helm-misses", "mistake-after-a-killed-helm",
    ]

    @Test("rolls keep applications available, or say beforehand that they won't")
    func rollsMatchTheirPreviews() async throws {
        try await run(TestDepth.isLong ? ["--lanes", "3", "stories"] + (1...300).map(String.init) : ["--speed", "4"] + Self.dailyStories)
    }

    @Test("a rehearsal never says that a cluster survives a loss that takes an application down", .tier(.long))
    func lossesMatchTheirRehearsals() async throws {
        try await run(["--lanes", "3"] + (1...100).map { "loss-\($0)" })
    }

    @Test("charts give the same objects as with Helm alone, and lose no data")
    func helmChartIsInstalledAsByHelm() async throws {
        try await run(["--speed", "4"] + Self.dailyChartStories + (TestDepth.isLong ? Self.otherChartStories : []))
    }

    @Test("after any history of commits, Helm releases are as a fresh installation would be", arguments: [3, 4])
    func helmChartIsInstalledAfterFailures(version: Int) async throws {
        let helm = version == 3 ? ["--helm", try #require(ProcessInfo.processInfo.environment["SLIPWAY_TEST_HELM3"])] : []
        let seeds = TestDepth.isLong ? Array(1...200) : version == 3 ? [3] : [1, 18]
        try await run(helm + ["--speed", "4", "--lanes", TestDepth.isLong ? "3" : "1"] + seeds.map { "history-\($0)" })
    }

    private func run(_ trials: [String]) async throws {
        try await withHarness { harness in
            let places = ["--program", "\(harness.binary)-simulated", "--mirror", Setup.mirror, "--logs", harness.artifacts]
            let result = try await harness.run(
                "\(Manual.root.path)/Tests/Rig/run", places + trials, limit: .seconds(TestDepth.isLong ? 10_800 : 900))
            harness.say(result.output)
            try result.expect(0)
        }
    }
}
