import AWSRequests
import ClusterModel
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

@Suite("Machine images", .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct ImageTests {
    @Test func `A new cluster gets Debian 13, and an older one keeps Debian 12`() async throws {
        let account = try await Account()
        let record = try await account.cloud().ensureNetwork(Sample.network())
        func image(of name: String) async throws -> String {
            var request = Sample.machine(name, .worker)
            request.cloud?.aws?.image = nil
            let cloud = try account.cloud()
            _ = try await cloud.createMachine(request)
            return try await cloud.existing(Sample.identity, name).imageId ?? ""
        }
        #expect(try await image(of: "demo-nodes-1a-1").hasPrefix("ami-0deb13"))
        let workers = record.ids?["security group nodes"] ?? ""
        // An older cluster must not be rejected because an image that it doesn't use is unavailable.
        try await account.setSwitch("allowed-amis", to: "debian-12")
        var spec = Sample.spec()
        spec.cloud.aws?.image = nil
        let cluster = Cluster(name: "demo", spec: spec)
        let refused = await #expect(throws: SlipwayError.self) { try await account.cloud().preflight(cluster) }
        #expect(refused?.cause.contains("debian-13") == true)
        _ = try await account.owner().send(EC2.DeleteTagsRequest(resources: [workers], tags: [EC2.Tag(key: AWSTags.debian)]))
        try await account.cloud().preflight(cluster)
        #expect(try await image(of: "demo-nodes-1a-2").hasPrefix("ami-0deb12"))
    }

    @Test func `A machine from another image than today's is reported`() async throws {
        let account = try await Account()
        _ = try await account.cloud().ensureNetwork(Sample.network())
        var request = Sample.machine("demo-nodes-1a-1", .worker)
        request.cloud?.aws?.image = .debian(12, .amd64)
        _ = try await account.cloud().createMachine(request)
        var spec = Sample.spec()
        spec.cloud.aws?.image = .debian(12, .amd64)
        #expect(try await account.cloud().newerImages(Sample.identity, spec: spec) == [:])
        spec.cloud.aws?.image = nil
        #expect(try await account.cloud().newerImages(Sample.identity, spec: spec)["demo-nodes-1a-1"]?.hasPrefix("debian-13") == true)
    }

    @Test func `An image hidden by Allowed AMIs is reported as hidden`() async throws {
        let account = try await Account()
        try await account.setSwitch("allowed-amis")
        let cluster = Cluster(name: "demo", spec: Sample.spec())
        let refused = await #expect(throws: SlipwayError.self) { try await account.cloud().preflight(cluster) }
        #expect(refused?.cause.contains("Allowed AMIs hide it") == true)
    }
}
