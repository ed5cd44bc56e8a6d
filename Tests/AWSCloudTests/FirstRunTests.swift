import AWSRequests
import ClusterModel
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

/// Account settings and delays that could stop a first create.
@Suite(.enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct FirstRunTests {
    @Test func createCopesWithTheAccountsDefaults() async throws {
        let account = try await Account()
        for (name, value) in [("metadata-tags", "on"), ("new-instance", "3"), ("no-load-balancers", "on")] {
            try await account.setSwitch(name, to: value)
        }
        let blocked = await #expect(throws: SlipwayError.self) { try await account.cloud().ensureNetwork(Sample.network()) }
        #expect(blocked?.hint?.contains("AWS Support") == true)

        try await account.setSwitch("no-load-balancers", to: "")
        let cloud = try account.cloud()
        let network = try await cloud.ensureNetwork(Sample.network())
        let names = try await account.owner().send(EC2.DescribeVpcAttributeRequest(attribute: "enableDnsHostnames", vpcId: network.id))
        #expect(names.enableDnsHostnames?.value == true)
        _ = try await cloud.createMachine(Sample.machine(Sample.worker, .worker))
        let range = try #require(IPv4CIDR("10.244.1.0/24"))
        try await cloud.setRoute(Sample.identity, podCIDR: range, machine: Sample.worker)
        #expect(try await cloud.observe(Sample.identity).routes["\(range)"] == Sample.worker)
    }

    @Test(arguments: ["managed-addresses", "pool-addresses"]) func someAddressesDoNotUseTheQuota(_ kind: String) async throws {
        let account = try await Account()
        try await account.setSwitch(kind, to: "4")
        #expect(try await account.owner().send(EC2.DescribeAddressesRequest()).addresses.count == 4)
        var spec = Sample.spec()
        spec.cloud.aws?.topology = .private
        try await account.cloud().preflight(Cluster(name: "demo", spec: spec))
    }

    @Test(arguments: [(["192.168.1.20/32"], 2), (["203.0.113.7/32"], 2), (["10.0.0.0/8", "8.8.8.0/24"], 0), (["0.0.0.0/0"], 0)])
    func accessFromPrivateAddressesOnlyGetsAWarning(ranges: [String], count: Int) throws {
        var spec = Sample.spec(access: ranges)
        #expect(AWSCloud.accessWarnings(spec, try DesiredAWSNetwork(spec)).count == count)
        spec.cloud.aws?.topology = .private
        spec.cloud.aws?.apiExposure = .internal
        #expect(AWSCloud.accessWarnings(spec, try DesiredAWSNetwork(spec)) == [])
    }

    /// Slipway polls this while machines boot.
    @Test func machinesAreListedWithOneCall() async throws {
        let account = try await Account()
        let creator = try account.cloud()
        _ = try await creator.ensureNetwork(Sample.network())
        _ = try await creator.createMachine(Sample.machine(Sample.worker, .worker))
        let cloud = try account.cloud()
        let machines = try await cloud.listMachines(Sample.identity)
        #expect(machines.map(\.name) == [Sample.worker] && cloud.calls == ["EC2.DescribeInstances": 1])
        #expect(try await cloud.observe(Sample.identity).machines == machines)
    }

    @Test func blockPublicAccessGetsAWarningIfItCutsANewClusterOff() async throws {
        let account = try await Account()
        var isolated = Sample.spec()
        isolated.cloud.aws?.topology = .private
        isolated.cloud.aws?.apiExposure = .internal
        for (mode, expected) in [("", [false, false]), ("block-ingress", [true, false]), ("block-bidirectional", [true, true])] {
            try await account.setSwitch("block-public-access", to: mode)
            for (spec, isWarned) in zip([Sample.spec(), isolated], expected) {
                let warnings = try await account.cloud().warnings(onCreating: Cluster(name: "demo", spec: spec))
                #expect(warnings.contains { $0.hasPrefix("VPC Block Public Access is set to \(mode)") } == isWarned, "\(mode)")
            }
        }

        // These are the only warnings that an existing cluster gets.
        let cloud = try account.cloud()
        #expect(try await !cloud.warnings(on: Cluster(name: "demo", spec: Sample.spec())).joined().contains("Block Public Access"))
    }
}
