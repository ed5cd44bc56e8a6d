import ClusterModel
import PKI
import Synchronization
import TestSupport
import Testing

@testable import Drivers

@Suite struct RecordDriverTests {
    private let forming = EtcdMark.initialising(token: "t", members: [Sample.controlPlaneNode])
    private let formed = EtcdMark.initialised(token: "t")

    private func driver(_ cloud: FakeCloud, secretsCache: SecretsCache = Sample.emptySecrets, log: CallLog? = nil) -> RecordDriver {
        RecordDriver(
            cloud: cloud, secretsCache: secretsCache,
            forget: {
                guard let log else { throw UnexpectedCall("forget") }
                log.add("forget")
            })
    }

    @Test func etcdStatusIsRecordedBeforeTheNetworkIsTagged() async throws {
        let harness = StepHarness(Fixtures.state([], etcd: .none))
        let cloud = FakeCloud(log: harness.log) { $0.tagNetwork = { _, _ in } }
        let driver = driver(cloud)
        for mark in [forming, formed] {
            _ = try await driver.perform(Sample.step(.state, "etcd", .record(.markEtcd(mark: mark))), in: harness.context)
        }
        #expect(
            harness.log.all == [
                "record etcd initialising t demo-control-plane-a-1",
                "cloud.tagNetwork slipway.dev/etcd=initialising t demo-control-plane-a-1",
                "record etcd initialised t", "cloud.tagNetwork slipway.dev/etcd=initialised t",
            ])
        #expect(harness.state.etcd == formed)
    }

    @Test func failedTagIsWrittenOnRetry() async throws {
        let harness = StepHarness(Fixtures.state([], etcd: .none))
        let fails = Mutex(true)
        let cloud = FakeCloud(log: harness.log) { stubs in
            stubs.tagNetwork = { _, _ in if fails.withLock({ $0 }) { throw Sample.transient("no answer") } }
        }
        let step = Sample.step(.state, "etcd", .record(.markEtcd(mark: forming)))
        try await expectError(.unreachable) { _ = try await driver(cloud).perform(step, in: harness.context) }
        #expect(harness.state.etcd == forming)
        fails.withLock { $0 = false }
        harness.log.clear()
        _ = try await driver(cloud).perform(step, in: harness.context)
        #expect(harness.log.all == ["cloud.tagNetwork slipway.dev/etcd=initialising t demo-control-plane-a-1"])
    }

    /// A stale or wrong plan must not undo `initialised`, or etcd could be bootstrapped again.
    @Test func etcdStatusNeverGoesBack() async throws {
        let harness = StepHarness(Fixtures.state([], etcd: formed))
        let cloud = FakeCloud(log: harness.log) { $0.tagNetwork = { _, _ in } }
        try await expectError(.refused) {
            _ = try await driver(cloud).perform(Sample.step(.state, "etcd", .record(.markEtcd(mark: forming))), in: harness.context)
        }
        #expect(harness.state.etcd == formed)
        #expect(harness.log.all.isEmpty, "the network's tag is unchanged too")
    }

    @Test func secretsAreGeneratedOnceAndSavedBeforeUse() async throws {
        let saved = Mutex<[[String: Secret]]>([])
        let secretsCache = SecretsCache(load: { saved.withLock { $0.last } }, save: { secrets in saved.withLock { $0.append(secrets) } })
        let driver = driver(FakeCloud(), secretsCache: secretsCache)
        let harness = StepHarness()
        let step = Sample.step(.secrets, "demo", .record(.ensureSecrets))
        #expect(try await driver.perform(step, in: harness.context) == .changed)
        #expect(try await driver.perform(step, in: harness.context) == .unchanged)
        let all = saved.withLock { $0 }
        #expect(all.count == 1)
        let inUse = try await secretsCache.secrets().encoded()
        #expect(try ClusterSecrets(decoding: #require(all.first)) == ClusterSecrets(decoding: inUse))
    }

    @Test func secretsThatCannotBeSavedAreNotUsed() async throws {
        let driver = driver(FakeCloud(), secretsCache: Sample.emptySecrets)
        await #expect(throws: UnexpectedCall.self) {
            _ = try await driver.perform(Sample.step(.secrets, "demo", .record(.ensureSecrets)), in: StepHarness().context)
        }
    }

    @Test func deleteStepsMarkAndForgetTheCluster() async throws {
        let harness = StepHarness()
        let driver = driver(FakeCloud(), log: harness.log)
        _ = try await driver.perform(Sample.step(.state, "deleting", .record(.markDeleting)), in: harness.context)
        _ = try await driver.perform(Sample.step(.state, "demo", .record(.forgetCluster)), in: harness.context)
        #expect(harness.log.all == ["record deleting", "forget"])
        #expect(harness.state.deleting)
    }

    @Test func actionForAnotherDriverIsABug() async throws {
        try await expectError(.bug) {
            _ = try await driver(FakeCloud()).perform(Sample.step(.host, "m", .machine(.connect)), in: StepHarness().context)
        }
    }
}

@Suite struct SecretsCacheTests {
    @Test func secretsAreReadOnce() async throws {
        let reads = Mutex(0)
        let encoded = try Sample.secrets.get().encoded()
        let secretsCache = SecretsCache(
            load: {
                reads.withLock { $0 += 1 }
                return encoded
            }, save: { _ in throw UnexpectedCall("secrets.save") })
        _ = try await secretsCache.secrets()
        #expect(try await secretsCache.secrets() == Sample.secrets.get())
        #expect(reads.withLock { $0 } == 1)
    }

    @Test func missingSecretsAreNotCached() async throws {
        let encoded = try Sample.secrets.get().encoded()
        let reads = Mutex(0)
        let secretsCache = SecretsCache(
            load: {
                reads.withLock {
                    $0 += 1
                    return $0 > 1 ? encoded : nil
                }
            }, save: { _ in throw UnexpectedCall("secrets.save") })
        let error = try await expectError(.failed) { _ = try await secretsCache.secrets() }
        #expect(error.cause == "the store has none")
        #expect(try await secretsCache.existing() != nil)
    }
}
