import Bootstrap
import ClusterModel
import Foundation
import PKI
import TestSupport
import Testing

@testable import Drivers

@Suite struct RecoveryKitTests {
    private let harness = StepHarness(Fixtures.state([Fixtures.machine(.controlPlane)]))
    private let hosts = FakeHosts()

    private func run() async throws -> StepOutcome {
        let secretsCache = try Sample.secretsCache()
        let driver = MachineDriver(
            login: MachineLogin(hosts: hosts, secretsCache: secretsCache), assets: { _, _ in FakeAssets() }, secretsCache: secretsCache)
        return try await driver.perform(
            Sample.step(.host, Sample.controlPlaneNode, .machine(.keepRecoveryKit(digest: "planned"))), in: harness.context)
    }

    private func digest() throws -> String {
        RecoveryKit.digest(
            cluster: harness.state.identity, desired: harness.state.desired,
            secretsVersion: try Sample.secrets.get().versionID)
    }

    @Test func bundleIsSentOnlyOnStandardInput() async throws {
        hosts.on(RecoveryKit.digestScript, says: "another\n")
        hosts.on(RecoveryKit.checksumPath + ".new")
        #expect(try await run() == .changed)
        let call = try #require(hosts.calls.last)
        let kit = try RecoveryKit(Secret(call.input))
        let secrets = try Sample.secrets.get()
        #expect(kit.cluster == harness.state.identity && kit.desired == harness.state.desired && kit.serial == harness.state.serial)
        #expect(kit.secrets == secrets.encoded())
        #expect(call.script == kit.storeScript(digest: try digest()))
        for secret in kit.secrets.values where secret.reveal().count > 32 {
            #expect(!call.script.contains(secret.revealText()))
        }
    }

    @Test func upToDateBundleIsLeftAlone() async throws {
        hosts.on(RecoveryKit.digestScript, says: try digest() + "\n")
        #expect(try await run() == .unchanged)
        #expect(hosts.calls.count == 1)
    }
}
