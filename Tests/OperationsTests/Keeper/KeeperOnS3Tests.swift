import ClusterModel
import Foundation
import StateStore
import TestSupport
import Testing

@testable import Operations

@Suite(.enabled(if: S3Server.python != nil, "$SLIPWAY_TEST_S3_PYTHON names a Python with the server")) struct KeeperOnS3Tests {
    /// The test acts as the keeper. `KeeperTests` covers a real keeper that yields the lock.
    @Test func commandRequestsAndGetsKeepersLock() async throws {
        let server = try S3Server.shared
        var environment = server.environment
        // The lease must not expire, however busy the host is.
        environment["SLIPWAY_S3_LEASE"] = "3600"
        let store = try S3StateStore(bucket: server.bucket, prefix: UUID().uuidString.lowercased(), environment: environment)
        let files = KeeperFiles("demo", in: store)
        let keeper = LockInfo.current(operation: files.operation, version: "0")
        try await files.save(KeeperStatus(uid: "0123abcd", keeper: keeper, time: Date(), phase: .repairing, detail: ""))
        let held: any StateSession = try await store.lock("demo", as: keeper, timeout: .zero, waiting: { _ in })
        let givingWay = Task<Void, any Error> {
            while try await files.request().isEmpty { try await Task.sleep(for: .milliseconds(50)) }
            await held.release()
        }
        defer { givingWay.cancel() }
        try await Harness.with { harness in
            var context = harness.context
            context.store = store
            let session = try await context.lock("demo", as: LockInfo.current(operation: "update cluster demo", version: "0"))
            await session.release()
            #expect(context.lockTimeout == .zero)
            #expect(harness.events.all.contains { $0.message.contains("waiting for the lock") && $0.message.contains(files.operation) })
        }
        let request = try await files.request()
        #expect(!request.isEmpty)
    }
}
