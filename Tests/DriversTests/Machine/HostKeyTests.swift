import Bootstrap
import ClusterModel
import Foundation
import PKI
import TestSupport
import Testing

@testable import Drivers

/// Tests the first login to a machine whose initial host key may be known to others.
@Suite struct HostKeyTests {
    private static let own = SSHKeyPair()
    private static let key = own.authorizedKey(comment: "")

    private func seed() throws -> String { try Sample.secrets.get().hostKey(for: Sample.worker).fingerprint }

    private func harness(hostKey: String? = nil) throws -> StepHarness {
        var machine = Fixtures.machine(.worker, hostKey: try seed())
        machine.hostKey = hostKey
        return StepHarness(Fixtures.state([machine]))
    }

    private func connect(_ harness: StepHarness, _ hosts: FakeHosts, seeds: Bool = true) async throws {
        let secretsCache = try Sample.secretsCache()
        let cloud = FakeCloud(log: harness.log) { stubs in
            stubs.hostKeysAreSeeds = seeds
            stubs.tagMachine = { _, _, _ in }
        }
        let driver = MachineDriver(
            login: MachineLogin(hosts: hosts, secretsCache: secretsCache), assets: { _, _ in FakeAssets() }, secretsCache: secretsCache,
            cloud: cloud,
            watchesBoots: false)
        _ = try await driver.perform(Sample.step(.host, Sample.worker, .machine(.connect)), in: harness.context)
    }

    /// A unique fragment of each script, in the order in which the rules are matched.
    private enum Script {
        static let proof = "sshd -T"
        static let activate = "KEY="
        static let stage = "lies ready already"
        static let check = "conntrack"
        static let login = "true"
    }

    private func hosts(_ log: CallLog) -> FakeHosts {
        let hosts = FakeHosts(log: log)
        hosts.on(Script.proof, says: Self.key + "\n")
        hosts.on(Script.activate)
        hosts.on(Script.stage, says: Self.key + "\n")
        hosts.on(Script.check)
        hosts.on(Script.login)
        return hosts
    }

    private func called(_ harness: StepHarness) -> [String] {
        harness.log.all.map { $0.replacing("\(Sample.worker): ", with: "").replacing(Self.own.fingerprint, with: "OWN") }
    }

    @Test func newKeyIsRecordedBeforeActivationAndPinnedAfterVerification() async throws {
        let harness = try harness()
        let hosts = hosts(harness.log)
        try await connect(harness, hosts)
        #expect(
            called(harness) == [
                Script.login, Script.stage, "record hostKeyStaged \(Sample.worker)", Script.activate, Script.proof,
                "cloud.tagMachine \(Sample.worker) \(Tag.hostKey)=OWN", "record hostKeyPinned \(Sample.worker)", Script.check,
            ])
        let (seed, own) = (try seed(), Self.own.fingerprint)
        #expect(hosts.calls.map(\.endpoint.acceptedFingerprints) == [[seed], [seed], [seed, own], [own], [own]])
        let entry = try #require(harness.state.machines[Sample.worker])
        #expect(entry.hostKeyFingerprint == own && entry.hostKey == Self.key && entry.acceptedFingerprints == [own])
        #expect(hosts.calls.allSatisfy { $0.input.isEmpty }, "no private key is transmitted")
    }

    @Test func secretHostKeyIsNotReplaced() async throws {
        let harness = try harness()
        try await connect(harness, hosts(harness.log), seeds: false)
        #expect(called(harness) == [Script.check])
    }

    @Test func machineWithItsOwnKeyKeepsIt() async throws {
        let harness = StepHarness(Fixtures.state([Fixtures.machine(.worker, hostKey: Self.own.fingerprint)]))
        try await connect(harness, hosts(harness.log))
        #expect(called(harness) == [Script.check])
    }

    @Test func interruptedReplacementResumesWithRecordedKey() async throws {
        let harness = try harness(hostKey: Self.key)
        let hosts = hosts(harness.log)
        try await connect(harness, hosts)
        #expect(!called(harness).contains(Script.stage))
        #expect(hosts.calls[0].endpoint.acceptedFingerprints == [try seed(), Self.own.fingerprint], "either may be served")
        #expect(harness.state.machines[Sample.worker]?.hostKeyFingerprint == Self.own.fingerprint)
    }

    @Test func missingStagedKeyIsGeneratedAgain() async throws {
        let harness = try harness(hostKey: SSHKeyPair().authorizedKey(comment: ""))
        let hosts = FakeHosts(log: harness.log)
        hosts.on(Script.activate, times: 1, status: HostKeyRenewal.isMissing)
        hosts.on(Script.proof, says: Self.key + "\n")
        hosts.on(Script.activate)
        hosts.on(Script.stage, says: Self.key + "\n")
        hosts.on(Script.check)
        hosts.on(Script.login)
        try await connect(harness, hosts)
        #expect(harness.state.machines[Sample.worker]?.hostKey == Self.key)
        #expect(harness.state.machines[Sample.worker]?.hostKeyFingerprint == Self.own.fingerprint)
    }

    @Test func verificationWaitsForSSHDToServeTheNewKey() async throws {
        let harness = try harness()
        let hosts = FakeHosts(log: harness.log)
        hosts.on(Script.proof, times: 1) { _ in throw Sample.transient("connection refused") }
        hosts.on(Script.proof, times: 2) { _ in throw SlipwayError(.refused, doing: "connecting", cause: "it has another host key") }
        hosts.on(Script.proof, says: Self.key + "\n")
        hosts.on(Script.activate)
        hosts.on(Script.stage, says: Self.key + "\n")
        hosts.on(Script.check)
        hosts.on(Script.login)
        try await connect(harness, hosts)
        #expect(harness.state.machines[Sample.worker]?.hostKeyFingerprint == Self.own.fingerprint)
    }

    /// Verification fails if the machine reports a different key, has a second key, or still serves the old one.
    @Test(arguments: ["other", "status", "refused"])
    func unverifiedKeyIsNotPinned(_ how: String) async throws {
        let harness = try harness()
        let hosts = FakeHosts(log: harness.log)
        let other = SSHKeyPair().authorizedKey(comment: "")
        hosts.on(Script.proof) { _ in
            switch how {
            case "other": HostResult(exitStatus: 0, output: Array(other.utf8), errorOutput: [])
            case "status": HostResult(exitStatus: 1, output: [], errorOutput: Array("there is another host key".utf8))
            default: throw SlipwayError(.refused, doing: "connecting", cause: "it has another host key")
            }
        }
        hosts.on(Script.activate)
        hosts.on(Script.stage, says: Self.key + "\n")
        hosts.on(Script.login)
        let error = try await expectError(.failed) { try await connect(harness, hosts) }
        #expect(error.doing == "verifying its host key")
        #expect(harness.state.machines[Sample.worker]?.hostKeyFingerprint == (try seed()))
        #expect(!harness.log.all.contains { $0.hasPrefix("cloud.tagMachine") })
    }

    @Test(arguments: ["", "ssh-rsa AAAA", "ssh-ed25519 AAAA", "ssh-ed25519 \(Data(repeating: 1, count: 51).base64EncodedString())"])
    func malformedKeyIsNotRecorded(_ said: String) async throws {
        let harness = try harness()
        let hosts = FakeHosts(log: harness.log)
        hosts.on(Script.stage, says: said)
        hosts.on(Script.login)
        try await expectError(.failed) { try await connect(harness, hosts) }
        #expect(harness.state.machines[Sample.worker]?.hostKey == nil)
    }

    @Test func fingerprintsMatchOpenSSHFormat() throws {
        #expect(HostKeyRenewal.fingerprint(of: Self.key) == Self.own.fingerprint)
        #expect(HostKeyRenewal.fingerprint(of: Self.own.authorizedKey(comment: "me")) == nil, "a key with a comment is rejected")
    }
}
