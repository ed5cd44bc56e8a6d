import ClusterModel
import TestSupport
import Testing

@testable import HostsCloud

@Suite struct HostNetworkTests {
    private static var encrypted: HostsCloudSpec {
        var settings = HostsCloudSpec()
        settings.tunnel.encryption = .wireguard
        return settings
    }

    private static var floating: HostsCloudSpec {
        var settings = HostsCloudSpec()
        settings.floatingAddress = Sample.address(100)
        return settings
    }

    private func publish(_ harness: HostsHarness, towards desired: Cluster? = nil) async throws {
        try await harness.cloud(towards: desired).setRoute(Sample.identity, podCIDR: Fixtures.cidr("10.244.1.0/24"), machine: "")
    }

    private func peers(in harness: HostsHarness) async throws -> String? {
        try await harness.cloud().observe(Sample.identity).network?.parts?[HostsCloudSpec.peersPart]
    }

    @Test func unreachableHostKeepsItsKeyInTheTable() async throws {
        let harness = try await HostsHarness.withTwoHosts(Self.encrypted)
        try await publish(harness)
        #expect(harness.hosts.host(1).tableScript.contains("10.244.2.0/24 192.0.2.2 worker \(MockHosts.wireGuardKey(2))"))
        harness.hosts.change(1) { $0.survey += "peer-key 10.244.2.0/24 192.0.2.2 \(MockHosts.wireGuardKey(2))\n" }
        harness.hosts.change(2) { $0.isSilent = true }
        #expect(try await peers(in: harness) == HostsCloudSpec.peersAreCurrent)
    }

    @Test func workersKeepTheKeyOfASilentControlPlane() async throws {
        let harness = try await HostsHarness.withTwoHosts(Self.encrypted)
        try await publish(harness)
        harness.hosts.change(1) { $0.isSilent = true }
        #expect(try await peers(in: harness) == HostsCloudSpec.peersAreCurrent)
        try await publish(harness)
        #expect(harness.hosts.host(2).tableScript.contains("192.0.2.1 control-plane \(MockHosts.wireGuardKey(1))"))
    }

    @Test func malformedKeyNeverReachesOtherHosts() async throws {
        let harness = try await HostsHarness.withTwoHosts(Self.encrypted)
        harness.hosts.change(2) { $0.survey = "wireguard-key x AllowedIPs=0.0.0.0/0\n" }
        try await publish(harness)
        #expect(!harness.hosts.host(1).tableScript.contains("0.0.0.0/0"))
    }

    @Test func floatingAddressIsOnlyOnTheControlPlaneAndCanBeRemoved() async throws {
        let harness = try await HostsHarness.withTwoHosts(Self.floating)
        try await publish(harness)
        #expect(harness.hosts.host(1).tableScript.contains("API_ADDRESS=192.0.2.100"))
        #expect(!harness.hosts.host(2).tableScript.contains(FloatingAddress.unit))
        try await publish(harness, towards: Sample.cluster())
        #expect(harness.hosts.host(1).tableScript.contains(FloatingAddress.removalScript))
    }

    @Test func stoppedFloatingAddressIsReportedAndStartedAgain() async throws {
        let harness = try await HostsHarness.withTwoHosts(Self.floating)
        try await publish(harness)
        // Take the checksums from the script's own commands, so that they are those of the files that it really writes.
        let writes = harness.hosts.host(1).tableScript.matches(of: /\nput \/\S+ \d+ (?:'[^']*'|\\')+/).map(\.output).joined()
        let intact = try await shell(
            #"put() { echo "checksum $(printf '%s\n' "$3" | sha256sum | cut -c -64) $1"; echo "executable $1"; }"# + writes)
        let survey = harness.hosts.host(1).survey + "installed\n\(intact)unit kube-apiserver.service active enabled\n"
        harness.hosts.change(1) { $0.survey = survey + "unit \(FloatingAddress.unit) active enabled\n" }
        #expect(try await peers(in: harness) == HostsCloudSpec.peersAreCurrent)

        harness.hosts.change(1) { ($0.survey, $0.tableScript) = (survey + "unit \(FloatingAddress.unit) inactive enabled\n", "") }
        #expect(try await peers(in: harness) == "broken on 192.0.2.1 (\(FloatingAddress.unit) is stopped)")
        try await publish(harness)
        #expect(harness.hosts.host(1).tableScript.contains("systemctl start \(FloatingAddress.unit)"))

        harness.hosts.change(1) { ($0.survey, $0.tableScript) = (survey + "lacks keepalived\n", "") }
        #expect(try await peers(in: harness) == "broken on 192.0.2.1 (keepalived is missing)")
        try await publish(harness)
        #expect(harness.hosts.host(1).tableScript.contains("--reinstall"))
    }

    @Test func workerOutsideTheLANDoesNotMoveToTheControlPlane() async throws {
        let harness = try await HostsHarness.withTwoHosts(Self.floating)
        harness.hosts.change(2) { $0.floatingAddress = "distant" }
        var desired = Sample.cluster(controlPlane: [1, 2, 3], workers: [])
        desired.spec.cloud.hosts = Self.floating
        let error = await #expect(throws: SlipwayError.self) { try await harness.cloud(towards: desired).preflight(desired) }
        #expect(error?.cause.contains("not on its LAN") == true)
    }

    @Test(arguments: [("used", "another device"), ("distant", "not on its LAN"), ("broadcast", "broadcast address")])
    func unusableFloatingAddressIsRefused(output: String, words: String) async throws {
        let harness = try await HostsHarness.withTwoHosts()
        harness.hosts.change(1) { $0.floatingAddress = output }
        var desired = Sample.cluster()
        desired.spec.cloud.hosts = Self.floating
        let error = await #expect(throws: SlipwayError.self) { try await harness.cloud(towards: desired).preflight(desired) }
        #expect(error?.cause.contains(words) == true)
        #expect(try await harness.cloud(towards: desired).check(desired).hosts.flatMap(\.errors).map(\.check) == ["address"])
    }

    @Test func refusedLoginIsNotAnOutage() async throws {
        let harness = try await HostsHarness.withTwoHosts()
        harness.hosts.change(2) { $0.refusesLogin = true }
        let ofOne = await #expect(throws: SlipwayError.self) { try await harness.cloud().preflight(Sample.cluster()) }
        #expect(ofOne?.isLoginRefused == true)
        _ = try await harness.cloud().observe(Sample.identity)
        #expect(harness.messages.contains { $0.contains("192.0.2.2 rejects the login") })
        harness.hosts.change(1) { $0.refusesLogin = true }
        await #expect(throws: SlipwayError.self) { try await harness.cloud().observe(Sample.identity) }
    }
}
