import TestSupport
import TestTiers
import Testing

/// Takes over clusters from Slipway 0.2, which `make test-long` builds.
@Suite(
    "SecondReleaseTests", .tier(.long), .serialized, .harness("second"), .needsMachines,
    .enabled(if: Setup.previousProgram != nil, "$SLIPWAY_TEST_PREVIOUS_BINARY names no program"))
struct SecondReleaseTests {
    private static let providers = InheritedCluster.Provider.allCases

    @Test("the first update ends no pod and restarts only kubelet, and an old backup restores", arguments: providers)
    func firstUpdateEndsNoPod(_ provider: InheritedCluster.Provider) async throws {
        try await TakeoverStories(origin: .release02, provider: provider).updateAndRestore()
    }

    @Test("a saved plan that was killed during its roll is finished", arguments: providers)
    func savedPlanIsFinished(_ provider: InheritedCluster.Provider) async throws {
        try await TakeoverStories(origin: .release02, provider: provider).finishSavedPlan()
    }

    @Test("a rolling update that was killed is finished by the same command", arguments: providers)
    func interruptedRollIsFinished(_ provider: InheritedCluster.Provider) async throws {
        try await TakeoverStories(origin: .release02, provider: provider).finishRollingUpdate()
    }
}
