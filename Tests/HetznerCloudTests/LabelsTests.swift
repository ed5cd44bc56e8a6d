import ClusterModel
import Testing

@testable import HetznerCloud

struct LabelsTests {
    @Test(arguments: [
        "", "plain_value-1.0", "10.244.1.0/24", "SHA256:a+b/c", "-edge-", "_", "e_looks-encoded_e", "file:///home/zoë/my state",
        String(repeating: "a", count: 63), String(repeating: "a", count: 64), String(repeating: "/", count: 59),
        "initialising 0123abcd " + String(repeating: "demo-control-plane-fsn1-1,", count: 7),
    ])
    func `Any tag becomes valid labels, and is read back`(_ value: String) {
        let tags = [Tag.store: value, "team": "e_foreign_e"]
        let labels = Labels.encode(tags)
        for label in labels.values { #expect(label.wholeMatch(of: /([A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?)?/) != nil) }
        #expect(labels["team"] == "e_foreign_e")
        #expect(Labels.decode(labels) == tags)
    }

    /// Later releases have to read the labels of existing clusters.
    @Test func `The stored form doesn't change`() {
        let labels = Labels.encode([Tag.pool: "nodes", Tag.podCIDR: "10.244.1.0/24", Tag.token: String(repeating: "a", count: 64)])
        let expected: [String: String] = [
            "slipway.dev/pool": "nodes", "slipway.dev/pod-cidr": "e_10.244.1.0_2f24_e",
            "slipway.dev/token": "e_\(String(repeating: "a", count: 59))_e", "slipway.dev/token_2": "e_aaaaa_e",
        ]
        #expect(labels == expected)
    }
}
