import ClusterModel
import TestSupport
import Testing

@testable import HostsCloud

@Suite struct HostFirewallTests {
    private static func cluster(firewall: Bool?, api: [String] = [], workers: [Int] = [2]) -> Cluster {
        var cluster = Sample.cluster(workers: workers)
        cluster.spec.cloud.hosts?.firewall = firewall
        cluster.spec.access.api = api.map(Fixtures.cidr)
        return cluster
    }

    private func publish(_ cluster: Cluster, in harness: HostsHarness) async throws {
        let network = cluster.spec.network
        _ = try await harness.cloud(towards: cluster).ensureNetwork(
            NetworkRequest(cluster: Sample.identity, cidr: nil, podCIDR: network.podCIDR, serviceCIDR: network.serviceCIDR, tags: [:]))
    }

    @Test(arguments: [[], ["203.0.113.0/24"]]) func eachRoleClosesItsOwnPorts(api: [String]) async throws {
        let harness = try await HostsHarness.withTwoHosts()
        try await publish(Self.cluster(firewall: true, api: api), in: harness)
        let ports = [1, 2].map { harness.hosts.host($0).tableScript.firstMatch(of: /\nPORTS=([0-9,]+)/).map { String($0.1) } }
        #expect(ports == ["2379,2380,2381,\(api.isEmpty ? "" : "6443,")10248,10249,10250,10256,10257,10259", "10248,10249,10250,10256"])
    }

    @Test func loadBalancerPortsAreClosedToo() async throws {
        let harness = try await HostsHarness.withTwoHosts()
        var cluster = Self.cluster(firewall: true, api: [])
        cluster.spec.cloud.hosts?.loadBalancerAddresses = IPv4Range("10.0.0.200-10.0.0.210")
        try await publish(cluster, in: harness)
        #expect(harness.hosts.host(2).tableScript.contains("\nPORTS=10248,10249,10250,10256,9120,17472\n"))
    }

    @Test func olderClusterStaysOpenUntilItsSpecSaysOtherwise() async throws {
        let harness = try await HostsHarness.withTwoHosts()
        var digests: [String?] = []
        for firewall in [nil, false, true, false] {
            try await publish(Self.cluster(firewall: firewall), in: harness)
            digests.append(harness.hosts.host(1).digest)
            #expect(harness.hosts.host(1).tableScript.contains(HostFirewall.removalScript) == (firewall != true))
        }
        #expect(digests.map { $0 == digests[0] } == [true, true, false, true])
    }

    @Test(arguments: [("203.0.113.7", true), ("192.0.2.2", true), ("198.51.100.7", false)])
    func operatorIsNotLockedOut(address: String, isAllowed: Bool) async throws {
        let harness = try await HostsHarness.withTwoHosts()
        harness.hosts.change(1) { $0.client = address }
        let cluster = Self.cluster(firewall: true, api: ["203.0.113.0/24"])
        do {
            try await harness.cloud(towards: cluster).preflight(cluster)
            #expect(isAllowed)
        } catch let error as SlipwayError {
            #expect(!isAllowed && error.hint?.text == "add \(address)/32 to spec.access.api")
        }
    }

    @Test(arguments: [("198.51.100.7", false), ("203.0.113.7", true)])
    func failedCheckOfTheAPIRouteLeavesItsPortFree(address: String, blocksAPI: Bool) async throws {
        let harness = try await HostsHarness.withTwoHosts()
        harness.hosts.change(1) { ($0.client, $0.blocksAPI) = (address, blocksAPI) }
        let cloud = try harness.cloud(towards: Self.cluster(firewall: true, api: ["203.0.113.0/24"]))
        let finding = try await cloud.checkAPIRoute(to: Sample.host(1), startsListener: true)
        #expect(finding?.check == "reach")
        #expect(!harness.hosts.host(1).hasListener)
    }

    @Test func newHostDoesNotProbePortsThatOnlyMembersReach() async throws {
        let harness = try await HostsHarness.withTwoHosts()
        for (closed, isProbed) in [("2379", true), ("2379,6443", false)] {
            harness.hosts.change(1) { $0.ports = "open 6443\nclosed \(closed)\n" }
            let cluster = Self.cluster(firewall: true, workers: [2, 3])
            _ = try await harness.cloud(towards: cluster).check(cluster)
            #expect(harness.hosts.host(3).probeScript.contains("try:\(Sample.address(1)):tcp:6443") == isProbed)
        }
    }
}
