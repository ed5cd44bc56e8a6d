import Bootstrap
import ClusterModel
import TestSupport
import Testing

@testable import Drivers

@Suite struct LiveSettingsTests {
    /// The SHA-256 of a token file with the token `old`.
    private static let oldDigest = "bda3f0b41de936b75aee69d716542e3ddcf41360f8240ac22152d250a0e9815e"
    private let hosts = FakeHosts()

    private func refresh(token: String, isInside: Bool = false) async throws -> [LiveSetting] {
        var state = Fixtures.state([Fixtures.machine(.controlPlane)])
        state.desired.spec.cloud = CloudSpec(provider: .hetzner, hetzner: HetznerCloudSpec())
        state.desired.spec.keeper = KeeperSpec(store: "s3://bucket/state")
        let secretsCache = try Sample.secretsCache()
        let login = MachineLogin(hosts: hosts, secretsCache: secretsCache, isInside: isInside)
        var driver = MachineDriver(login: login, assets: { _, _ in FakeAssets() }, secretsCache: secretsCache)
        driver.cloudToken = Secret(token)
        return try await driver.refreshLiveSettings(
            on: Sample.controlPlaneNode, report: #"{"keeperToken": "\#(Self.oldDigest)"}"#, state: state,
            context: StepHarness(state).context)
    }

    @Test func keeperIsStoppedWhileItsTokenChanges() async throws {
        hosts.allowUploads()
        hosts.on("slipway-keeper") { [hosts] call in
            #expect(hosts.uploads.isEmpty == call.script.contains("stop"))
            return HostResult(exitStatus: 0, output: [], errorOutput: [])
        }
        #expect(try await refresh(token: "new") == [.keeperToken])
        #expect(hosts.calls.map(\.script) == [KeeperToken.stopScript.text, KeeperToken.startScript.text])
        let upload = try #require(hosts.uploads.first)
        #expect(upload.path == KeeperToken.path && upload.mode == 0o600)
        var text = ""
        if case .bytes(let bytes) = upload.content { text = String(decoding: bytes, as: UTF8.self) }
        #expect(text == "HCLOUD_TOKEN=new\n")
    }

    @Test func neitherTheSameTokenNorAKeeperStopsAKeeper() async throws {
        #expect(try await refresh(token: "old") == [])
        #expect(try await refresh(token: "new", isInside: true) == [])
        #expect(hosts.calls.isEmpty && hosts.uploads.isEmpty)
    }
}
