import Foundation
import Glibc
import TestSupport
import TestTiers
import Testing

/// Tests the AWS mock itself. If it allowed traffic that it should block, the other tests would prove nothing.
@Suite(
    "AWSMockSelfTests", .tier(.long), .serialized, .harness("aws-world"),
    .needsMachines)
struct AWSMockSelfTests {
    @Test("machines, groups, routes, addresses, load balancers and faults follow the API calls")
    func mockPassesItsSelfTest() async throws {
        try await withHarness { harness in
            let environment = ["PATH": "/usr/sbin:/usr/bin:/sbin:/bin"]
            let result = try await harness.run(
                try AWSMock.python, ["-B", AWSMock.selftest], environment: environment)
            for line in result.output.split(separator: "\n") { harness.say(String(line)) }
            let failed = result.output.split(separator: "\n").filter { $0.hasPrefix("FAILED") }.joined(separator: "\n")
            try check(failed.isEmpty, failed)
            try result.expect(0)
            let passed = result.output.split(separator: "\n").count { $0.hasPrefix("ok ") }
            try check(passed >= 15, "only \(passed) checks were made:\(result.outputTail)")
        }
    }

    @Test("killing the mock stops its machines, and the next one removes the rest")
    func killedMockLeavesNothingBehind() async throws {
        try await withHarness { harness in
            let killed = try await AWSMock.start(harness)
            do {
                let client = """
                    import boto3
                    ec2 = boto3.client("ec2")
                    ec2.run_instances(ImageId="ami-12345678", InstanceType="t3.small", MinCount=1, MaxCount=1)
                    """
                try await killed.run(try AWSMock.python, ["-c", client], environment: ["AWS_DEFAULT_REGION": "us-east-1"]).expect(0)
                try await killed.settle()
                try check(!Self.machines().isEmpty, "no machine runs")
            } catch {
                killed.kill()
                throw error
            }
            killed.kill()
            _ = try await until("the mock's machines have stopped") { Self.machines().isEmpty ? true : nil }
            try await AWSMock.with(harness) { mock in
                let machines = try await mock.query("machines", as: [String: Machine].self)
                try check(machines.isEmpty, "the next mock starts with \(machines)")
            }
            try check(!FileManager.default.fileExists(atPath: AWSMock.folder), "\(AWSMock.folder) is still there")
        }
    }

    @Test("the host is left unchanged")
    func hostIsLeftUnchanged() async throws {
        try await withHarness { harness in
            let differences = try await harness.hostDifferences()
            try check(differences.isEmpty, "the host has changed:\n\(differences.joined(separator: "\n"))")
        }
    }

    private struct Machine: Decodable { var real: String }

    /// Returns the processes in the cgroups of the mock's machines.
    private static func machines() -> [String] {
        HostMachines.names(in: "/proc").filter { name in
            Int32(name) != nil && HostMachines.text("/proc/\(name)/cgroup").contains("/slipaws-")
                && !HostMachines.text("/proc/\(name)/status").contains("State:\tZ")
        }
    }
}
