import AWSRequests
import Foundation
import TestSupport
import Testing

@testable import AWSAPI

/// Decodes sample responses from AWS' documentation and compares the results with golden files.
@Suite struct DecodingTests {
    private func expect<Operation: AWSOperation>(_ operation: Operation.Type, _ ending: String = "xml") throws {
        let name = "answers/\(Operation.service.name).\(Operation.name)"
        let answer = AWSHTTPResponse(status: 200, body: try Golden.input("\(name).\(ending)"))
        let output = Operation.decode(try Operation.service.node(of: answer, operation: Operation.name))
        try Golden.expect(ResponseDump.text(output), equals: "\(name).txt")
    }

    @Test func networkResponsesAreDecoded() throws {
        try expect(EC2.DescribeVpcsRequest.self)
        try expect(EC2.DescribeSecurityGroupsRequest.self)
        try expect(EC2.DescribeNatGatewaysRequest.self)
        try expect(EC2.CreateRouteRequest.self)
    }

    @Test func instanceResponsesAreDecoded() throws {
        try expect(EC2.DescribeInstancesRequest.self)
        try expect(EC2.DescribeInstanceTypesRequest.self)
    }

    @Test func loadBalancers() throws {
        try expect(ELBv2.DescribeLoadBalancersRequest.self)
        try expect(ELBv2.DescribeTargetHealthRequest.self)
    }

    @Test func identityResponsesAreDecoded() throws {
        try expect(IAM.GetRoleRequest.self)
        try expect(STS.AssumeRoleRequest.self)
    }

    @Test func dnsRecords() throws { try expect(Route53.ListResourceRecordSetsRequest.self) }

    @Test func parametersAndKeys() throws {
        try expect(SSM.GetParameterRequest.self, "json")
        try expect(KMS.DecryptRequest.self, "json")
        try expect(KMS.GenerateDataKeyRequest.self, "json")
    }

    @Test func emptyResponseIsValid() throws {
        #expect(
            EC2.DeleteVpcRequest.decode(
                try EC2.service.node(
                    of: FakeTransport.text(200, "<DeleteVpcResponse><return>true</return></DeleteVpcResponse>"), operation: "DeleteVpc"))
                == AWSNoOutput())
        let empty = try EC2.service.node(of: FakeTransport.text(200, "<DescribeVpcsResponse/>"), operation: "DescribeVpcs")
        let page = EC2.DescribeVpcsRequest.decode(empty)
        #expect(page.vpcs.isEmpty && page.nextToken == nil)
    }

    @Test(arguments: ["", "<DescribeVpcsResponse><vpcSet>", "<html/>", "{}", "<DescribeSubnetsResponse/>"])
    func invalidXMLResponseIsRejected(_ text: String) {
        #expect(throws: TransportFailure.self) { try EC2.service.node(of: FakeTransport.text(200, text), operation: "DescribeVpcs") }
    }

    @Test(arguments: ["{", "[]", "<x/>", #"{"a""#])
    func invalidJSONResponseIsRejected(_ text: String) {
        #expect(throws: TransportFailure.self) { try KMS.service.node(of: FakeTransport.text(200, text), operation: "Decrypt") }
    }

    /// A value of an unexpected type is treated as missing.
    @Test func valuesOfWrongTypeDecodeAsNil() throws {
        let text = "<DescribeVolumesResponse><volumeSet><item><size>many</size></item></volumeSet></DescribeVolumesResponse>"
        let node = try EC2.service.node(of: FakeTransport.text(200, text), operation: "DescribeVolumes")
        #expect(EC2.DescribeVolumesRequest.decode(node).volumes.map(\.size) == [nil])
    }
}
