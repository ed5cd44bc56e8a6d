import Bootstrap
import ClusterModel
import Foundation
import PKI
import TestSupport
import Testing

@testable import Drivers

@Suite struct RecoveryBundleTests {
    private let harness = StepHarness(Fixtures.state([Fixtures.machine(.controlPlane)]))
    private let hosts = FakeHosts()

    private func run() async throws -> StepOutcome {
        let secretsCache = try Sample.secretsCache()
        let driver = MachineDriver(
            login: MachineLogin(hosts: hosts, secretsCache: secretsCache), assets: { _, _ in FakeAssets() }, secretsCache: secretsCache)
        return try await driver.perform(
            Sample.step(.host, Sample.controlPlaneNode, .machine(.storeRecoveryBundle(digest: "planned"))), in: harness.context)
    }

    private func digest() throws -> String {
        RecoveryBundle.digest(
            cluster: harness.state.identity, desired: harness.state.desired,
            secretsVersion: try Sample.secrets.get().versionID)
    }

    @Test func bundleIsSentOnlyOnStandardInput() async throws {
        hosts.on(RecoveryBundle.digestScript.text, says: "another\n")
        hosts.on(RecoveryBundle.checksumPath + ".new")
        #expect(try await run() == .changed)
        let call = try #require(hosts.calls.last)
        let bundle = try RecoveryBundle(Secret(call.input))
        let secrets = try Sample.secrets.get()
        #expect(
            bundle.cluster == harness.state.identity && bundle.desired == harness.state.desired && bundle.serial == harness.state.serial)
        #expect(bundle.secrets == secrets.encoded())
        #expect(call.script == bundle.storeScript(digest: try digest()).text)
        for secret in bundle.secrets.values where secret.reveal().count > 32 {
            #expect(!call.script.contains(secret.revealText()))
        }
    }

    @Test func upToDateBundleIsLeftAlone() async throws {
        hosts.on(RecoveryBundle.digestScript.text, says: try digest() + "\n")
        #expect(try await run() == .unchanged)
        #expect(hosts.calls.count == 1)
    }
}
