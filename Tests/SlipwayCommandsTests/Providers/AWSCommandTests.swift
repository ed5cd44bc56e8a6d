import AWSRequests
import ClusterModel
import ProviderContract
import TestSupport
import Testing

@Suite(.enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct AWSCommandTests {
    private func unwrapped(_ text: String) -> String { text.split(whereSeparator: \.isWhitespace).joined(separator: " ") }

    @Test func onDemandPoolFallsBackToAnotherType() async throws {
        try await AWSSubject.with { subject in
            try #require(try await subject.create().code == 0)
            try await subject.setSwitch("sold-out", to: "t3.medium t3.large")
            try await subject.own.run("set cluster demo pools.nodes.count=2 pools.nodes.otherInstanceTypes=[t3.large]")
            let failure = try await subject.slipway(["update", "cluster", "demo", "--yes"])
            #expect(failure.code != 0 && unwrapped(failure.text).contains("give the pool more types"), "\(failure.text)")
            try await subject.setSwitch("sold-out", to: "t3.medium")
            try await subject.own.run("update cluster demo --yes")
            #expect(try await subject.machines().values.count { $0 == "t3.large us-east-1a running" } == 1)
            try await subject.own.run("validate cluster demo")
            try await subject.own.run("reconcile cluster demo --detailed-exit-code")
        }
    }

    @Test func validateWarnsAboutRetirementsAndFailedChecks() async throws {
        try await AWSSubject.with { subject in
            try #require(try await subject.create().code == 0)
            #expect(try await !subject.own.run("validate cluster demo -o json").contains("machine-status"))

            let worker = try #require(try await subject.instances().first { $0.name.contains("-nodes-") })
            let response = """
                <DescribeInstanceStatusResponse><instanceStatusSet><item><instanceId>\(worker.instance.instanceId ?? "")</instanceId>
                <systemStatus><status>impaired</status></systemStatus><instanceStatus><status>initializing</status></instanceStatus>
                <eventsSet><item><code>instance-retirement</code><description>The hardware is degraded</description>
                <notBefore>2030-02-01T10:00:00.000Z</notBefore></item>
                <item><code>system-reboot</code><description>[Completed] Scheduled reboot</description></item></eventsSet>
                </item></instanceStatusSet></DescribeInstanceStatusResponse>
                """
            subject.transport.editResponses { $0.contains("<DescribeInstanceStatusResponse") ? response : $0 }
            let text = unwrapped(try await subject.own.run("validate cluster demo"))
            #expect(text.contains("\(worker.name): AWS has scheduled instance-retirement from 2030-02-01T10:00:00Z"), "\(text)")
            #expect(text.contains("fails AWS's system status check") && !text.contains("instance status check"))
            #expect(!text.contains("system-reboot"))

            let remedy = "rolling-update cluster demo --machine \(worker.name) --yes"
            #expect(text.contains(remedy))
            try await subject.own.run(remedy)
            #expect(try await !subject.own.run("validate cluster demo -o json").contains("machine-status"))

            subject.transport.refuse("DescribeInstanceStatus")
            #expect(try await subject.own.run("validate cluster demo").contains("ec2:DescribeInstanceStatus"))
        }
    }

    private static let inPlace = "set cluster demo pools.nodes.update.strategy=inPlace pools.nodes.instanceType=t3.large"

    private func workers(of subject: AWSSubject) async throws -> [String] {
        try await subject.machines().filter { $0.key.contains("-nodes-") }.map(\.value)
    }

    @Test func resizeInPlaceFallsBackToAnotherType() async throws {
        try await AWSSubject.with { subject in
            try #require(try await subject.create().code == 0)
            try await subject.setSwitch("sold-out", to: "t3.large")
            try await subject.own.run("\(Self.inPlace) pools.nodes.otherInstanceTypes=[t3.xlarge]")
            try await subject.own.run("rolling-update cluster demo --yes")
            #expect(try await workers(of: subject) == ["t3.xlarge us-east-1a running"])
            try await subject.own.run("validate cluster demo")
            try await subject.own.run("reconcile cluster demo --detailed-exit-code")
        }
    }

    @Test(arguments: ["rolling-update", "update"]) func resumedResizeToASoldOutTypeReturnsToTheFormerOne(command: String) async throws {
        try await AWSSubject.with { subject in
            try #require(try await subject.create().code == 0)
            try await subject.setSwitch("sold-out", to: "t3.large")
            try await subject.own.run(Self.inPlace)
            // Nothing succeeds once the type has changed, as after a kill.
            subject.transport.editResponses { [transport = subject.transport] response in
                if response.contains("<ModifyInstanceAttributeResponse") { transport.refuse("ModifyInstanceAttribute") }
                return response
            }
            #expect(try await subject.slipway(["rolling-update", "cluster", "demo", "--yes"]).code != 0)
            try #require(try await workers(of: subject) == ["t3.large us-east-1a stopped"])
            subject.transport.editResponses(with: nil)
            subject.transport.refuse(nil)

            #expect(try await subject.slipway([command, "cluster", "demo", "--yes"]).code != 0)
            #expect(try await workers(of: subject) == ["t3.medium us-east-1a running"])
            #expect(try await subject.own.run("validate cluster demo -o json").contains("pending-roll"))
        }
    }
}
