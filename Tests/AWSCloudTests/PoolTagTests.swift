import AWSRequests
import ClusterModel
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

@Suite(.enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct PoolTagTests {
    @Test func poolsLaunchSettingsReachTheRequest() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        var spec = Sample.spec(zones: ["us-east-1a"])
        spec.cloud.aws?.image = nil
        spec.pools[0].image = AWSImage(Sample.image)
        (spec.pools[0].volumeSize, spec.pools[0].volumeIOPS) = (200, 4000)
        (spec.pools[0].volumeThroughput, spec.pools[0].metadataHopLimit) = (250, 2)
        _ = try await cloud.ensureNetwork(Sample.network(spec))
        let template = try #require(spec.template(of: spec.pools[0].name))
        var machine = Sample.machine(Sample.worker, .worker)
        machine.cloud = spec.cloud.applying(template)
        machine.tags.merge(template.tags) { $1 }
        let record = try await cloud.createMachine(machine)
        #expect(MachineTemplate(tags: record.tags) == template)
        let instance = try #require(try await cloud.instances(Sample.identity, token: machine.token).first)
        #expect(instance.imageId == Sample.image && instance.metadataOptions?.httpPutResponseHopLimit == 2)
        let volumes = try await account.owner().send(EC2.DescribeVolumesRequest()).volumes.filter { $0.size == 200 }
        #expect(volumes.map(\.iops) == [4000] && volumes.map(\.throughput) == [250])
    }

    @Test func poolTagsOverrideTheClustersAndChangeInPlace() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        var spec = Sample.spec(zones: ["us-east-1a"])
        spec.cloud.aws?.tags = ["team": "all"]
        spec.pools[0].tags = ["team": "db", "tier": "1"]
        _ = try await cloud.ensureNetwork(Sample.network(spec))
        for (name, role) in [(Sample.controlPlaneNode, MachineRole.controlPlane), (Sample.worker, .worker)] {
            var machine = Sample.machine(name, role)
            machine.cloud = spec.cloud
            if role == .worker { machine.poolTags = spec.pools[0].tags ?? [:] }
            _ = try await cloud.createMachine(machine)
        }
        func differences() async throws -> Int {
            let seen = try await cloud.observe(Sample.identity).network?.parts ?? [:]
            return NetworkDifference.reasons(on: .aws, desired: try spec.networkParts() ?? [:], observed: seen).count
        }
        func tags(_ machine: String) async throws -> [String: String] {
            (try await cloud.tags(Sample.identity, machine: machine) ?? [:]).filter { ["team", "tier", "disk"].contains($0.key) }
        }
        func apply() async throws -> [String: String] {
            #expect(try await differences() > 0)
            _ = try await account.cloud().ensureNetwork(Sample.network(spec))
            #expect(try await differences() == 0)
            #expect(try await tags(Sample.controlPlaneNode) == spec.cloud.aws?.tags)
            return try await tags(Sample.worker)
        }
        #expect(try await differences() == 0)
        #expect(try await tags(Sample.worker) == ["team": "db", "tier": "1"])
        spec.cloud.aws?.tags = ["team": "new"]
        #expect(try await apply() == ["team": "db", "tier": "1"])
        spec.pools[0].tags = ["disk": "fast"]
        #expect(try await apply() == ["team": "new", "disk": "fast"])
        spec.pools[0].tags = nil
        #expect(try await apply() == ["team": "new"])
    }
}
