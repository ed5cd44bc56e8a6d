import ClusterModel
import Foundation
import Planning
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// `spec.keeper`. The simulated machines receive the keeper's files but don't run it.
@Suite struct KeeperInSpecTests {
    private static let unit = "/etc/systemd/system/slipway-keeper.service"

    private func cluster(store: String, kmsKey: String? = nil) -> Cluster {
        var cluster = Fixtures.cluster()
        cluster.spec.keeper = KeeperSpec(package: "/slipway.deb", sha256: "digest", store: store, kmsKey: kmsKey)
        return cluster
    }

    @Test(arguments: [true, false]) func silentKeeperIsIgnoredOnlyIfRemovedFromSpec(_ isOfSpec: Bool) async throws {
        try await Harness.withCluster { (harness: Harness) async throws -> Void in
            let uid: String = try await harness.state().uid
            let then: Date = harness.context.run.now().addingTimeInterval(-3600)
            let keeper = LockInfo.current(operation: "serve", version: "0")
            var status = KeeperStatus(uid: uid, keeper: keeper, time: then, phase: .watching, detail: "")
            status.isOfSpec = isOfSpec
            try await KeeperFiles("demo", in: harness.store).save(status)
            let isHealthy: Bool = try await ValidateCluster(harness.context)("demo").isHealthy
            #expect(isHealthy == isOfSpec)
        }
    }

    @Test func deleteRemovesKeeperFiles() async throws {
        try await Harness.withCluster { (harness: Harness) async throws -> Void in
            let uid: String = try await harness.state().uid
            let keeper = LockInfo.current(operation: "serve", version: "0")
            let status = KeeperStatus(uid: uid, keeper: keeper, time: harness.context.run.now(), phase: .watching, detail: "")
            for name in ["demo", "demo2"] { try await KeeperFiles(name, in: harness.store).save(status) }
            try await KeeperFiles("demo", in: harness.store).request("token")
            try await harness.delete()
            let own: [String] = try await harness.store.keepers.list("demo")
            let others: [String] = try await harness.store.keepers.list("demo2")
            #expect(own == [])
            #expect(others == ["demo2/status.json"])
        }
    }

    @Test func mismatchedKeeperStoreIsRefusedBeforeSaving() async throws {
        let wanted = cluster(store: "s3://all")
        try await Harness.with { (harness: Harness) async throws -> Void in
            _ = try await expectError(.invalidSpec) { _ = try await harness.create(wanted) }
            #expect(try await harness.store.readState("demo") == nil)
        }
        try await Harness.withCluster { (harness: Harness) async throws -> Void in
            let error = try await expectError(.invalidSpec) { _ = try await harness.update(wanted) }
            #expect(error.cause.contains("keeper.store is s3://all"))
            #expect(try await harness.state().desired.spec.keeper == nil)
        }
    }

    @Test(.enabled(if: S3Server.python != nil, "$SLIPWAY_TEST_S3_PYTHON names a Python with the server"))
    func keeperIsInstalledOnControlPlaneAndValidated() async throws {
        let server = try S3Server.shared
        try await Harness.with { (harness: Harness) async throws -> Void in
            var environment = server.environment
            // The lease must not expire, however busy the host is.
            environment["SLIPWAY_S3_LEASE"] = "3600"
            let key = SecretsKey(keyFile: KeyFile(path: "\(harness.folder)/key"))
            let store = try S3StateStore(bucket: server.bucket, prefix: UUID().uuidString.lowercased(), key: key, environment: environment)
            var changed = harness.context
            changed.store = store
            let context = changed
            let withKey = cluster(store: store.location, kmsKey: "key")
            _ = try await expectError(.invalidSpec) { try context.checkKeeper(of: withKey) }

            _ = try await CreateCluster(context)(cluster(store: store.location + "/"), yes: true) { _ in }
            let having: [String] = harness.simulator.with { $0.machines.filter { $0.value.files[Self.unit] != nil }.map(\.key) }
            #expect(having == [Harness.controlPlaneNode])
            let failed: [String] = try await ValidateCluster(context)("demo").conditions.filter { !$0.passed }.map(\.name.rawValue)
            #expect(failed == ["keeper"])

            let state = try #require(try await store.readState("demo"))
            let keeper = LockInfo.current(operation: "serve", version: "0")
            for isBlind in [true, false] {
                var status = KeeperStatus(uid: state.uid, keeper: keeper, time: context.run.now(), phase: .held, detail: "no key")
                status.isBlind = isBlind
                try await KeeperFiles("demo", in: store).save(status)
                let isHealthy: Bool = try await ValidateCluster(context)("demo").isHealthy
                #expect(isHealthy != isBlind)
            }
            try await KeeperFiles("demo", in: store).removeAll()

            _ = try await UpdateCluster(context)("demo", spec: Fixtures.cluster(), yes: true) { _ in }
            let report = try await ValidateCluster(context)("demo")
            #expect(report.isHealthy)
        }
    }
}
