import ClusterModel
import TestSupport
import Testing

@testable import SpecFormat

/// Tests the generated Terraform files. `TerraformTests` checks them with Terraform itself.
@Suite struct TerraformNetworkTests {
    private static func cluster(_ name: String) throws -> Cluster {
        try SpecDecoder.decode(try Golden.input("terraform/\(name)"), file: "\(name).yaml").get().cluster
    }

    @Test(arguments: Golden.inputs("terraform")) func configurationMatchesGoldenFile(_ name: String) throws {
        try Golden.expect(TerraformNetwork.configuration(for: Self.cluster(name)), equals: "terraform/\(name).tf")
    }

    @Test func existingSubnetsAndOtherCloudsAreRefused() throws {
        var cluster = try Self.cluster("private")
        cluster.spec.cloud.aws?.subnets = ["us-east-1a": "subnet-0123456789abcdef0"]
        let there = #expect(throws: SlipwayError.self) { try TerraformNetwork.configuration(for: cluster) }
        #expect(there?.cause.contains("names subnets that exist") == true)
        cluster.spec.cloud = CloudSpec(provider: .local, local: LocalCloudSpec())
        let local = #expect(throws: SlipwayError.self) { try TerraformNetwork.configuration(for: cluster) }
        #expect(local?.code == .usage)
    }

    @Test func keywordsAreQuotedAsKeys() {
        #expect(HCLValue.object([("for", .text("billing"))]).text(depth: 0).contains(#""for" = "billing""#))
    }

    @Test func stringsAreEscapedAgainstInterpolation() {
        #expect(HCLValue.quoted("${path.module} \"%{ if }\"\\\n") == #""$${path.module} \"%%{ if }\"\\\n""#)
        let value = HCLValue.object([
            ("plain", .text("a")), ("example.com/key", .expression("1")), ("none", .object([])),
            ("some", .list([.object([("a", .text("b"))])])),
        ])
        #expect(
            value.text(depth: 0) == """
                {
                  plain             = "a"
                  "example.com/key" = 1
                  none              = {}
                  some = [
                    {
                      a = "b"
                    },
                  ]
                }
                """)
    }
}
