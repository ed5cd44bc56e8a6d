import AWSRequests
import ClusterModel
import Foundation
import ProviderContract
import TestSupport
import TestTiers
import Testing

@testable import AWSAPI

/// Runs commands against an AWS whose responses have lost or renamed their fields.
@Suite(.tier(.sampled), .enabled(if: S3Server.python != nil, "SLIPWAY_TEST_S3_PYTHON is not set: run them with make test"))
struct AWSResponseTests {
    /// All that a deletion reads. Without one of these, it names the field.
    private static let needed = """
        reservationSet instancesSet instanceId instanceState name vpcSet vpcId cidrBlock subnetSet subnetId internetGatewaySet \
        internetGatewayId attachmentSet routeTableSet routeTableId associationSet routeTableAssociationId securityGroupInfo groupId \
        groupName ipPermissions ipProtocol groups volumeSet volumeId vpcEndpointSet tagSet key value LoadBalancers LoadBalancerArn VpcId \
        TargetGroups TargetGroupArn TagDescriptions ResourceArn Key LoadBalancerDescriptions InstanceProfile Roles RoleName Account
        """.split(separator: " ").map(String.init)
    /// AWS omits these from some valid responses, so their absence can't be an error.
    private static let optional = ["Tags", "Value", "fromPort", "toPort", "description"]
    private static let delete = ["delete", "cluster", "demo", "--yes", "--delete-volumes"]

    private static func renaming(_ name: String) -> @Sendable (String) -> String {
        { text in
            var text = text
            for tag in ["<NAME>", "</NAME>", "<NAME/>", "<NAME />"] {
                text = text.replacing(tag.replacing("NAME", with: name), with: tag.replacing("NAME", with: "\(name)2"))
            }
            return text
        }
    }

    /// Writes an element back with only the fields that a deletion reads.
    private static func reduced(_ element: AWSAPI.XMLElement, renames: Bool) -> String {
        let isWrapper = ["item", "member"].contains(element.name) || element.name.hasSuffix("Response") || element.name.hasSuffix("Result")
        let isKept = isWrapper || (needed + optional).contains(element.name)
        guard isKept || renames else { return "" }
        let name = isKept ? element.name : "\(element.name)2"
        let text = element.text.replacing("&", with: "&amp;").replacing("<", with: "&lt;")
        return "<\(name)>\(text)\(element.children.map { reduced($0, renames: renames) }.joined())</\(name)>"
    }

    /// Runs `body` with a cluster that has a Service's load balancer.
    private func withCluster(_ body: (AWSSubject) async throws -> Void) async throws {
        try await AWSSubject.with { subject in
            let run = try await subject.create()
            try #require(run.code == 0, "\(run.text)")
            let subnet = try #require(try await subject.instances().first?.instance.subnetId)
            let tags = [ELBv2.Tag(key: "kubernetes.io/cluster/demo", value: "owned")]
            _ = try await subject.owner().send(ELBv2.CreateLoadBalancerRequest(name: "web", subnets: [subnet], tags: tags, type: "network"))
            try await body(subject)
        }
    }

    private func expectNamed(_ field: String, in run: CommandOutcome) throws {
        let text = run.text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        #expect(text.contains(try Regex("calling [A-Za-z0-9]+[.][A-Za-z]+.{0,12} in the response, [^ ]*\(field) is missing")), "\(text)")
    }

    @Test(arguments: TestDepth.sample([false, true], oneIn: 2)) func deleteWorksWithoutAllOtherFields(renames: Bool) async throws {
        try await withCluster { subject in
            subject.transport.editResponses { text in
                (try? XMLReader.read(Array(text.utf8))).map { Self.reduced($0, renames: renames) } ?? text
            }
            let run = try await subject.slipway(Self.delete)
            #expect(run.code == 0, "\(run.text)")
            #expect(try await subject.resources() == [])
        }
    }

    /// One cluster serves until a deletion succeeds, so later fields also meet a partly deleted one.
    @Test func deleteSucceedsWhollyOrNamesTheField() async throws {
        var fields = Self.needed[...]
        while !fields.isEmpty {
            try await withCluster { subject in
                while let field = fields.popFirst() {
                    subject.transport.editResponses(with: Self.renaming(field))
                    let run = try await subject.slipway(Self.delete)
                    if run.code == 0 { break }
                    try expectNamed(field, in: run)
                }
                subject.transport.editResponses(with: nil)
                if fields.isEmpty { _ = try await subject.slipway(Self.delete) }
                #expect(try await subject.resources() == [], "before \(fields.first ?? "the end")")
            }
        }
    }

    @Test(arguments: TestDepth.sample(["privateIpAddress", "DNSName", "placement", "routeSet", "zoneName", "vpc"], oneIn: 6))
    func createNamesTheFieldAndCanBeDeleted(_ field: String) async throws {
        try await AWSSubject.with { subject in
            subject.transport.editResponses(with: Self.renaming(field))
            let run = try await subject.create()
            #expect(run.code != 0)
            try expectNamed(field, in: run)
            _ = try await subject.slipway(Self.delete)
            #expect(try await subject.resources() == [])
        }
    }
}
