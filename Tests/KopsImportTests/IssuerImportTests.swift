import ClusterModel
import Testing

@testable import KopsImport

@Suite struct IssuerImportTests {
    @Test func discoveryStoreBecomesTheIssuerStore() throws {
        let text = "serviceAccountIssuerDiscovery: {discoveryStore: 's3://tokens/old', enableAWSOIDCProvider: true}"
        let new = try Sample(cluster: text).imported()
        #expect(new.aws.issuerStore == "s3://tokens/old")
        #expect(new.report.lost.isEmpty)
        let other = try Sample(cluster: "serviceAccountIssuerDiscovery: {discoveryStore: 'gs://tokens'}").imported()
        #expect(other.aws.issuerStore == nil)
        #expect(other.report.lost.count == 1)
    }
}
