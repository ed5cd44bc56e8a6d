import AWSRequests
import ClusterModel
import TestSupport
import Testing

@testable import AWSAPI
@testable import AWSCloud

@Suite(
    "An account with its own key for volumes",
    .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct VolumeKeyTests {
    @Test func `The key is named in the preview and in the error of a failed launch`() async throws {
        let account = try await Account()
        let cloud = try account.cloud()
        let cluster = Cluster(name: "demo", spec: Sample.spec())
        #expect(try await !cloud.warnings(on: cluster).joined().contains("default key"))
        let key = "arn:aws:kms:us-east-1:123456789012:key/11111111-2222-3333-4444-555555555555"
        try await account.setSwitch("ebs-key", to: key)
        #expect(try await cloud.warnings(on: cluster).joined().contains("default key \(key)"))

        _ = try await cloud.ensureNetwork(Sample.network())
        let request = Sample.machine(Sample.worker, .worker)
        try await account.setSwitch("ebs-key-closed")
        let ended = await #expect(throws: SlipwayError.self) { try await cloud.createMachine(request) }
        #expect(ended?.cause.contains("Client.InternalError") == true && ended?.hint?.contains("kms:CreateGrant") == true)
        // The documented policy is enough.
        try await account.setSwitch("ebs-key-closed", to: "")
        try await cloud.checkNewMachines([request.definition], of: cluster)
        _ = try await cloud.createMachine(request)
        #expect(try await cloud.existing(Sample.identity, Sample.worker).status == .running)

        try await account.setSwitch("ebs-key-state", to: "Disabled")
        let refused = await #expect(throws: SlipwayError.self) { try await cloud.checkNewMachines([request.definition], of: cluster) }
        #expect(refused?.code == .refused && refused?.cause.hasSuffix("is Disabled") == true)
    }

    @Test func `The storage driver may use keys only through EC2`() throws {
        let policy = try RolePermissions.document(for: "storage", cluster: Sample.identity, region: "us-east-1")
        #expect(policy.contains(#""kms:ReEncrypt*"],"Condition":{"StringLike":{"kms:ViaService":"ec2.*.amazonaws.com"}}"#))
    }
}
