import ClusterModel
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

/// Operations that don't fit in a full pod range fail before anything is stored.
@Suite struct FullRangeTests {
    private static let old = KubernetesVersion(major: 1, minor: 35, patch: 6)
    private static let new = KubernetesVersion(major: 1, minor: 36, patch: 3)

    private static let made: CreatedCluster = {
        var cluster = Fixtures.cluster(workers: 3)
        cluster.spec.kubernetesVersion = old
        cluster.spec.network.podCIDR = Fixtures.cidr("10.244.0.0/22")
        return CreatedCluster(cluster, versions: [old, new])
    }()

    @Test func upgradeInFullRangeKeepsStoredVersion() async throws {
        try await Self.made.copy { harness in
            let error = try await expectError(.invalidSpec) { _ = try await UpgradeCluster(harness.context)("demo", yes: true) { _ in } }
            #expect(error.cause == "10.244.0.0/22 has no free /24 left")
            #expect(try await harness.state().desired.spec.kubernetesVersion == Self.old)
            // Removing one worker frees a range.
            var wanted = try await harness.state().desired
            wanted.spec.pools[0].count = 2
            try await harness.update(wanted)
            _ = try await UpgradeCluster(harness.context)("demo", yes: true) { _ in }
            #expect(try await harness.state().desired.spec.kubernetesVersion == Self.new)
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func updateInFullRangeKeepsStoredSpec() async throws {
        try await Self.made.copy { harness in
            let stored = try await harness.state().desired
            var wanted = stored
            wanted.spec.pools[0].count = 4
            try await expectError(.invalidSpec) { try await harness.update(wanted) }
            #expect(try await harness.state().desired == stored)
        }
    }
}
