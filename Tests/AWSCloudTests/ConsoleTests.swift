import AWSRequests
import ClusterModel
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

@Suite("Console output", .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct ConsoleTests {
    @Test func `The latest output is read if the instance type supports it`() async throws {
        let account = try await Account()
        try await account.setSwitch("early-console")
        let cloud = try account.cloud()
        _ = try await cloud.ensureNetwork(Sample.network())
        for (name, type, isLatest) in [("demo-nodes-1a-1", "t3.medium", true), ("demo-nodes-1a-2", "t2.medium", false)] {
            var request = Sample.machine(name, .worker)
            request.definition.instanceType = type
            _ = try await cloud.createMachine(request)
            let lines = try await cloud.consoleTail(Sample.identity, name: name, lines: 1)
            let isEarly = lines == ["as of the last start"]
            #expect(lines.count == 1 && isEarly != isLatest, "\(type): \(lines)")
        }
    }
}
