import Bootstrap
import ClusterModel
import TestSupport
import Testing

@testable import Drivers

@Suite struct KeeperProgramTests {
    private let harness = StepHarness(Fixtures.state([Fixtures.machine(.controlPlane)]))
    private let hosts = FakeHosts()
    private static let hashed = "hashed the program"

    /// Copies the program. Warnings go to the harness's log.
    private func copy() async throws {
        let secretsCache = try Sample.secretsCache()
        var driver = MachineDriver(
            login: MachineLogin(hosts: hosts, secretsCache: secretsCache), assets: { _, _ in FakeAssets() }, secretsCache: secretsCache)
        driver.program = { [log = harness.log] in
            log.add(Self.hashed)
            return [AssetFile(path: "/proc/self/exe", sha256: "ab", size: 1)]
        }
        var input = try NodeContents.input(Sample.controlPlaneNode, state: harness.state, secretsVersion: "1")
        input.keeper = KeeperSpec(store: "s3://bucket/state")
        var context = harness.context
        context.warn = { [log = harness.log] in log.add($0) }
        try await driver.copyKeeperProgram(for: input, state: harness.state, context: context)
    }

    @Test func workingCopyIsKeptWithoutReadingItsDigests() async throws {
        hosts.on(KeeperProgram.activationScript.text)
        try await copy()
        #expect(hosts.calls.count == 1 && hosts.uploads.isEmpty)
        #expect(!harness.log.all.contains(Self.hashed))
    }

    @Test func copyThatCannotRunIsAWarning() async throws {
        hosts.on(KeeperProgram.activationScript.text, status: 126, error: "Exec format error\n")
        hosts.on(FileDigests.script([KeeperProgram.executable]).text)
        hosts.allowUploads()
        try await copy()
        #expect(hosts.uploads.map(\.path) == [KeeperProgram.executable])
        #expect(harness.log.all.count { $0.contains("doesn't run on \(Sample.controlPlaneNode) (Exec format error)") } == 1)
    }
}
