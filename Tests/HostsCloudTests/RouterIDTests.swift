import ClusterModel
import TestSupport
import Testing

@testable import HostsCloud

@Suite struct RouterIDTests {
    @Test func chosenRouterIDReachesARunningControlPlane() async throws {
        var settings = HostsCloudSpec()
        settings.floatingAddress = Sample.address(100)
        let harness = try await HostsHarness.withTwoHosts(settings)
        let range = Fixtures.cidr("10.244.1.0/24")
        try await harness.cloud().setRoute(Sample.identity, podCIDR: range, machine: "")
        #expect(!harness.hosts.host(1).tableScript.contains("VRRP_ID=201\n"))

        settings.vrrpRouterID = 201
        var desired = Sample.cluster()
        desired.spec.cloud.hosts = settings
        try await harness.cloud(towards: desired).setRoute(Sample.identity, podCIDR: range, machine: "")
        #expect(harness.hosts.host(1).tableScript.contains("VRRP_ID=201\n"))
    }
}
