import ClusterModel
import SpecFormat
import TestSupport
import Testing

struct IssuerRulesTests {
    private func errors(store: String? = nil, url: String? = nil) -> Int {
        var cluster = Fixtures.cluster(zones: ["eu-central-1a"])
        var aws = AWSCloudSpec(region: "eu-central-1")
        (aws.issuerStore, aws.issuerURL) = (store, url)
        cluster.spec.cloud = CloudSpec(provider: .aws, aws: aws)
        cluster.spec.backups = BackupSpec(store: "s3://backups/slipway")
        return SpecValidation.diagnostics(for: cluster).count { $0.severity == .error }
    }

    @Test func invalidIssuerStoresAndURLsAreRejected() {
        let others = errors()
        #expect(errors(store: "s3://tokens/a/", url: "https://id.example.com/Clusters") == others)
        for store in ["tokens", "s3://", "s3://backups/tokens", "s3://tokens/" + String(repeating: "a", count: 199)] {
            #expect(errors(store: store) == others + 1, "\(store)")
        }
        for url in ["", "https://", "http://a.com", "https://a.com/", "https://a.com:8443", "https://a.com?b", "https://u:p@a.com"] {
            #expect(errors(url: url) == others + 1, "\(url)")
        }
    }
}
