import Foundation
import TestSupport
import TestTiers
import Testing

/// Manages a cluster that an older version of Slipway created. `make test-long` builds that version.
@Suite(
    "OlderVersionTests", .tier(.long), .serialized, .harness("older"),
    .needsMachines, .enabled(if: Setup.environment["SLIPWAY_TEST_OLDER_BINARY"] != nil, "$SLIPWAY_TEST_OLDER_BINARY names no program"))
struct OlderVersionTests {
    private static let name = "older"

    @Test("a cluster created by the first version is validated, updated, rolled, backed up and deleted")
    func clusterFromOlderVersionIsManaged() async throws {
        try await withHarness { harness in
            let older = try unwrap(Setup.environment["SLIPWAY_TEST_OLDER_BINARY"], "there is no older program")
            let store = harness.store("state")
            let create = [
                "create", "cluster", Self.name, "--cloud", "local", "--zones", "local-a", "--control-plane-count", "1", "--node-count", "1",
                "--assets", Setup.legacyMirror, "--yes",
            ]
            try await harness.run(older, create, environment: store.environment).expect(0)
            _ = harness.uids
            _ = try await store.kubectl(Self.name, "create", "configmap", "kept")
            try await store.slipway("get", "machines", Self.name).expect(0)
            let updated = try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
            try check(!updated.errors.contains("create-machine"), "the update created machines:\(updated.outputTail)")
            try await store.expectHealthy(Self.name, wait: "8m")
            try await store.slipway("set", "cluster", Self.name, "spec.pools[nodes].instanceType=local.medium").expect(0)
            try await store.slipway("rolling-update", "cluster", Self.name, "--yes").expect(0)
            try await store.slipway("backup", "cluster", Self.name).expect(0)
            try await store.expectHealthy(Self.name, wait: "8m")
            _ = try await store.kubectl(Self.name, "get", "configmap", "kept")
            let host = try await HostMachines(Self.name, of: store)
            try await store.slipway("delete", "cluster", Self.name, "--yes", "--delete-backups").expect(0)
            try await EndToEndTests.expectNothing(host, harness)
        }
    }
}
