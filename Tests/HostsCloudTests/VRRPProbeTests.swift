import ClusterModel
import TestSupport
import Testing

@testable import HostsCloud

@Suite struct VRRPProbeTests {
    private static func cluster(controlPlane: [Int], isFloating: Bool = true) -> Cluster {
        var cluster = Sample.cluster(controlPlane: controlPlane, workers: [])
        if isFloating { cluster.spec.cloud.hosts?.floatingAddress = Sample.address(100) }
        return cluster
    }

    /// Returns hosts 1 to 3, of which the first has a firewall that drops VRRP.
    private func hosts(claiming numbers: [Int]) async throws -> HostsHarness {
        let harness = HostsHarness(Self.cluster(controlPlane: numbers, isFloating: false))
        let cloud = try harness.cloud()
        for number in numbers { try await harness.claim(Sample.definition(number, .controlPlane), in: cloud) }
        harness.hosts.change(1) { $0.vrrp = "sent\n" }
        harness.hosts.change(2) { $0.vrrp = "heard 192.0.2.1\nheard 192.0.2.3\nsent\n" }
        harness.hosts.change(3) { $0.vrrp = "heard 192.0.2.1\nheard 192.0.2.2\nsent\n" }
        return harness
    }

    private let three = VRRPProbeTests.cluster(controlPlane: [1, 2, 3])

    @Test func createIsRefusedUntilEveryHostHearsTheOthers() async throws {
        let harness = try await hosts(claiming: [])
        let error = await #expect(throws: SlipwayError.self) { try await harness.cloud(forNew: three).preflight(three) }
        #expect(error?.cause.contains("192.0.2.1: VRRP from 192.0.2.2, 192.0.2.3 does not arrive") == true)
        #expect(error?.cause.contains("ufw allow from 192.0.2.2/32 to 224.0.0.18") == true)
        harness.hosts.change(1) { $0.vrrp = "heard 192.0.2.2\nheard 192.0.2.3\nsent\n" }
        try await harness.cloud(forNew: three).preflight(three)
    }

    @Test func growthIsRefusedIfAMemberMissesTheNewHosts() async throws {
        let cloud = try await hosts(claiming: [1]).cloud(towards: three)
        try await cloud.preflight(three)
        let new = [2, 3].map { Sample.definition($0, .controlPlane) }
        let error = await #expect(throws: SlipwayError.self) { try await cloud.checkNewMachines(new, of: three) }
        #expect(error?.cause.contains("192.0.2.1: VRRP from 192.0.2.2, 192.0.2.3 does not arrive") == true)
    }

    @Test func membersAreProbedOnlyBeforeTheyGetTheAddress() async throws {
        let harness = try await hosts(claiming: [1, 2, 3])
        harness.hosts.change(1) { $0.vrrp += "zone work\n" }
        let error = await #expect(throws: SlipwayError.self) { try await harness.cloud(towards: three).preflight(three) }
        #expect(error?.hint?.contains("--zone=work --add-protocol=vrrp") == true)
        for number in 1...3 { harness.hosts.change(number) { $0.survey += "installed\nchecksum 0 \(FloatingAddress.settingsPath)\n" } }
        try await harness.cloud(towards: three).preflight(three)
    }

    @Test func hostWithoutTheProbeIsNotMissed() async throws {
        let harness = try await hosts(claiming: [1, 2, 3])
        harness.hosts.change(1) { $0.vrrp = "" }
        harness.hosts.change(2) { $0.vrrp = "heard 192.0.2.3\nsent\n" }
        try await harness.cloud(towards: three).preflight(three)
    }
}
