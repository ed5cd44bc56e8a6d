import TestTiers
import Testing

// All failpoints take hours, and `make test-long` resumes only between suites, so there are several.

@Suite(.tier(.matrix), .serialized) struct KillTests {
    @Test(arguments: Scenario.tried)
    func rerunConvergesAfterKill(_ scenario: Scenario) async throws { try await KillMatrix.expectConvergence(scenario) }

    @Test(arguments: Scenario.restored)
    func killedRestoreConverges(_ scenario: Scenario) async throws { try await KillMatrix.expectConvergence(scenario, daily: 12) }

    @Test(arguments: Scenario.crowded)
    func rerunConvergesWithFullPodRange(_ scenario: Scenario) async throws { try await KillMatrix.expectConvergence(scenario) }
}

@Suite(.tier(.matrix), .serialized) struct UpgradeKillTests {
    @Test(arguments: Scenario.upgraded)
    func killedUpgradeConverges(_ scenario: Scenario) async throws { try await KillMatrix.expectConvergence(scenario) }

    @Test(arguments: Scenario.upgradedInPlace)
    func killedInPlaceUpgradeConverges(_ scenario: Scenario) async throws { try await KillMatrix.expectConvergence(scenario) }

    @Test func killedHostSwapConverges() async throws { try await KillMatrix.expectConvergence(Scenario.relisted, daily: 6) }

    @Test(arguments: Scenario.moved)
    func killedMoveLosesNoWrite(_ scenario: Scenario) async throws { try await KillMatrix.expectConvergence(scenario, daily: 8) }

    @Test func killedRollThroughSpareHostConverges() async throws { try await KillMatrix.expectConvergence(Scenario.throughSpare) }
}

/// Only a small part of each scenario differs on a cloud, so the daily run tries few points.
@Suite(.tier(.matrix), .serialized) struct AWSKillTests {
    @Test(arguments: Scenario.onCloud)
    func rerunConvergesOnCloudWithOwnEndpoint(_ scenario: Scenario) async throws {
        try await KillMatrix.expectConvergence(scenario, daily: 4)
    }

    /// Before the bastion is created and after it is deleted, all other machines are unreachable.
    @Test(arguments: Scenario.hidden)
    func rerunConvergesBehindBastion(_ scenario: Scenario) async throws { try await KillMatrix.expectConvergence(scenario, daily: 6) }
}

@Suite(.tier(.matrix), .serialized) struct HetznerKillTests {
    @Test(arguments: Scenario.onHetzner)
    func rerunConvergesWithFloatingAddress(_ scenario: Scenario) async throws { try await KillMatrix.expectConvergence(scenario, daily: 4) }
}
