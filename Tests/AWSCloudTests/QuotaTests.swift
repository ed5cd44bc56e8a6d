import AWSRequests
import ClusterModel
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

@Suite("Account quotas", .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct QuotaTests {
    @Test func `Exceeding a default vCPU quota only warns, and any number of instance types is counted`() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        let cluster = Cluster(name: "demo", spec: Sample.spec())
        #expect(await cloud.quotaWarnings(cluster).isEmpty)
        try await account.setSwitch("no-applied-quotas")
        try await cloud.preflight(cluster)
        let warnings = try await cloud.warnings(on: cluster)
        #expect(warnings.contains { $0.hasPrefix("the cluster needs 6 vCPUs") && $0.hasSuffix("the default is 5 (quota L-1216C47A)") })
        let theirs = EC2.RunInstancesRequest(imageId: Sample.image, instanceType: "t3.medium", maxCount: 1, minCount: 1)
        _ = try await account.owner().once(theirs)
        var small = Sample.spec()
        small.pools[0].count = 1
        let beside = await cloud.quotaWarnings(Cluster(name: "demo", spec: small))
        #expect(beside.first?.hasPrefix("the cluster needs 4 vCPUs of on-demand instances beside 2 that are in use") == true)

        let families = ["m5", "m5a", "m5d", "m5n", "m6a", "m6g", "m6i", "m7g", "r5", "r5a", "r5d", "r5n", "r6a", "r6g", "r6i"]
        let sizes = ["large", "xlarge", "2xlarge", "4xlarge", "8xlarge", "12xlarge", "16xlarge"]
        let types: [String] = families.flatMap { family in sizes.map { "\(family).\($0)" } }
        let processors = try await cloud.processors(of: Set(types))
        #expect(processors.count == 105 && processors["r6i.xlarge"] == 4)
    }

    @Test func `A vCPU quota without room for a rolling update gets a warning`() async throws {
        let cloud = try await Account().cloud()
        var spec = Sample.spec()
        spec.pools[0].count = 14
        #expect(await cloud.quotaWarnings(Cluster(name: "demo", spec: spec)).isEmpty)
        spec.pools[0].count = 15
        try await cloud.preflight(Cluster(name: "demo", spec: spec))
        let warnings = try await cloud.warnings(on: Cluster(name: "demo", spec: spec))
        #expect(warnings.contains { $0.hasPrefix("the cluster needs 32 vCPUs") && $0.contains("a rolling update up to 2 more") })
    }

    @Test func `More nodes than the route quota allows are rejected`() async throws {
        let cloud = try await Account().cloud()
        func cause(workers: Int) async -> String {
            var spec = Sample.spec()
            spec.pools[0].count = workers
            let cluster = Cluster(name: "demo", spec: spec)
            let refused = await #expect(throws: SlipwayError.self) { try await cloud.preflight(cluster) }
            return refused?.cause ?? ""
        }
        let (fitting, above, never) = (await cause(workers: 497), await cause(workers: 498), await cause(workers: 998))
        #expect(!fitting.contains("route"))
        #expect(above.contains("needs 501 routes in a route table, and of 500") && above.contains("L-93826ACB"))
        #expect(never.hasSuffix("(at most 998 nodes)"))
    }

    @Test func `More ranges than the security group rule quota allows are rejected, unless the quota may have been raised`() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        // The control plane's group has two rules for each range.
        let cluster = Cluster(name: "demo", spec: Sample.spec(access: (1...30).map { "10.\($0).0.0/16" }))
        let refused = await #expect(throws: SlipwayError.self) { try await cloud.preflight(cluster) }
        #expect(refused?.cause.contains("inbound rules in a security group, and of 60") == true)
        try await account.setSwitch("no-applied-quotas")
        await #expect(throws: SlipwayError.self) { try await cloud.preflight(cluster) }
        try await account.setSwitch("no-applied-quotas", to: "")
        try await account.setSwitch("closed-quotas")
        try await cloud.preflight(cluster)
    }
}
