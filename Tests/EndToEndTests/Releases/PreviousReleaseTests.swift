import TestSupport
import TestTiers
import Testing

/// Takes over clusters from Slipway 0.3, which `make test-long` builds. They also have a Helm release and a volume.
@Suite(
    "PreviousReleaseTests", .tier(.long), .serialized, .harness("previous"), .needsMachines,
    .enabled(if: Setup.previousProgram != nil, "$SLIPWAY_TEST_PREVIOUS_BINARY names no program"))
struct PreviousReleaseTests {
    private static let providers = InheritedCluster.Provider.allCases

    @Test("the first update ends no pod and restarts only kubelet, and an old backup restores", arguments: providers)
    func firstUpdateEndsNoPod(_ provider: InheritedCluster.Provider) async throws {
        try await TakeoverStories(origin: .release03, provider: provider).updateAndRestore()
    }

    @Test("a saved plan that was killed during its roll is finished", arguments: providers)
    func savedPlanIsFinished(_ provider: InheritedCluster.Provider) async throws {
        try await TakeoverStories(origin: .release03, provider: provider).finishSavedPlan()
    }

    @Test("an apply -f that was killed is finished by the same command", arguments: providers)
    func interruptedApplyIsFinished(_ provider: InheritedCluster.Provider) async throws {
        try await TakeoverStories(origin: .release03, provider: provider).finishApply()
    }
}
