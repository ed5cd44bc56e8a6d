import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Addons

struct AWSStorageTests {
    /// Returns the add-on's objects as JSON.
    private func objects(_ change: (inout AWSCloudSpec) -> Void) throws -> String {
        var cluster = Fixtures.cluster()
        var aws = AWSCloudSpec(region: "eu-central-1")
        change(&aws)
        cluster.spec.cloud = CloudSpec(provider: .aws, aws: aws)
        var input = try AddonInput(cluster, for: KubernetesVersion("1.34.1"))
        input.clusterUID = "0011aabb"
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(try Addon.awsStorage.objects(input)), as: UTF8.self)
    }

    @Test func `Volumes of claims get the user's tags`() throws {
        let text = try objects { $0.tags = ["team": "shop: web", "cost centre": "42"] }
        #expect(text.contains(#""--extra-tags=cost centre=42,slipway.dev/cluster-uid=0011aabb,team=shop: web""#))
    }

    @Test func `The storage class names the user's key`() throws {
        let key = "arn:aws:kms:eu-central-1:123456789012:key/1"
        let text = try objects { $0.volumeKey = key }
        #expect(text.contains(#""parameters":{"encrypted":"true","kmsKeyId":"\#(key)","type":"gp3"}"#))
    }
}
