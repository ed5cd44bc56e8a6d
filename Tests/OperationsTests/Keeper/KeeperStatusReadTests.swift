import ClusterModel
import Foundation
import Planning
import StateStore
import TestSupport
import Testing

@testable import Operations

@Suite struct KeeperStatusReadTests {
    /// On S3, sequential reads cost an extra round trip. The time limit only stops a test that would otherwise hang.
    @Test(.timeLimit(.minutes(30))) func statusIsReadConcurrentlyAndMustMatchCluster() async throws {
        try await Harness.withCluster { harness throws in
            func context() -> OperationContext {
                var made = harness.context
                made.store = StateAfterStatus(base: harness.store)
                return made
            }
            let own = try await harness.uid
            for uid in [own, "00000000"] {
                let keeper = LockInfo.current(operation: "serve", version: "0")
                let status = KeeperStatus(uid: uid, keeper: keeper, time: harness.clock.now, phase: .watching, detail: "")
                try await KeeperFiles("demo", in: harness.store).save(status)
                let one = try await Inspect(context()).cluster("demo")
                let all = try await Inspect(context()).clusters()
                let report = try await ValidateCluster(context())("demo")
                let shown: [Bool] = [one.keeper != nil, all.first?.keeper != nil, report.conditions.contains { $0.name == .keeper }]
                #expect(shown == [Bool](repeating: uid == own, count: 3))
            }
        }
    }

    @Test func keeperThatHasExitedIsSilentImmediately() async throws {
        try await Harness.withCluster { harness throws in
            var keeper = LockInfo.current(operation: "serve", version: "0")
            keeper.pid = .max
            let status = KeeperStatus(uid: try await harness.uid, keeper: keeper, time: harness.clock.now, phase: .watching, detail: "")
            try await KeeperFiles("demo", in: harness.store).save(status)
            #expect(try await Inspect(harness.context).cluster("demo").keeper?.phase == "silent")
        }
    }
}

/// A store whose `readState` blocks until the keepers' files have been requested.
private struct StateAfterStatus: StateStore {
    let base: any StateStore
    let asked = Interrupt()

    var keepers: any FileStorage {
        asked.request()
        return base.keepers
    }

    func readState(_ cluster: String) async throws -> ClusterState? {
        await asked.wait()
        return try await base.readState(cluster)
    }

    var location: String { base.location }
    var backups: any FileStorage { base.backups }
    var images: any FileStorage { base.images }
    func id() async throws -> String? { try await base.id() }
    func clusters() async throws -> [String] { try await base.clusters() }
    func readSecrets(_ cluster: String) async throws -> [String: Secret]? { try await base.readSecrets(cluster) }
    func sealedSecrets(_ cluster: String) async throws -> [UInt8]? { try await base.sealedSecrets(cluster) }
    func spareSecrets(_ cluster: String) async throws -> [UInt8]? { try await base.spareSecrets(cluster) }
    func breakLock(_ cluster: String, id: String) async throws -> BrokenLock { try await base.breakLock(cluster, id: id) }
    func history(_ cluster: String) async throws -> [HistoryEntry] { try await base.history(cluster) }
    func runs(_ cluster: String) async throws -> [String] { try await base.runs(cluster) }
    func runEvents(_ cluster: String, run: String) async throws -> [RunEvent] { try await base.runEvents(cluster, run: run) }
    func runExcerpt(_ cluster: String, run: String) async throws -> RunExcerpt { try await base.runExcerpt(cluster, run: run) }
    func lockHolder(_ cluster: String) async throws -> LockInfo? { try await base.lockHolder(cluster) }

    func openSecrets(_ sealed: [UInt8], cluster: String) async throws -> [String: Secret] {
        try await base.openSecrets(sealed, cluster: cluster)
    }

    func seal(_ values: [String: Secret], cluster: String) async throws -> (sealed: [UInt8], key: KeyInfo) {
        try await base.seal(values, cluster: cluster)
    }

    func resealSecrets(_ sealed: [UInt8], cluster: String) async throws -> (sealed: [UInt8], key: KeyInfo) {
        try await base.resealSecrets(sealed, cluster: cluster)
    }

    func lock(
        _ cluster: String, as owner: LockInfo, timeout: Duration, waiting: @Sendable (LockInfo?) -> Void
    ) async throws -> any StateSession {
        try await base.lock(cluster, as: owner, timeout: timeout, waiting: waiting)
    }
}
