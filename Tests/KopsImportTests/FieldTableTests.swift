import ClusterModel
import Testing

@testable import KopsImport

@Suite struct FieldTableTests {
    private typealias Case = (text: String, outcome: ImportReport.Outcome)

    /// Each case adds one field to the cluster.
    private static let ofCluster: [Case] = [
        ("iam: {allowContainerRegistry: true}", .carried), ("iam: {allowContainerRegistry: false}", .ignored), ("iam: {}", .ignored),
        ("additionalPolicies: {node: '${aws:username}'}", .lost), ("externalPolicies: {node: [arn]}", .lost),
        ("serviceAccountIssuerDiscovery: {enableAWSOIDCProvider: true}", .lost), ("fileAssets: [{content: '${HOME}'}]", .lost),
        ("hooks: [{name: a}]", .lost), ("hooks: []", .ignored), ("kubeAPIServer: {maxRequestsInflight: 9}", .carried),
        ("kubeProxy: {enabled: false}", .changed), ("authentication: {aws: {}}", .lost), ("cloudLabels: {team: a}", .carried),
        ("api: {loadBalancer: {sslCertificate: arn}}", .lost), ("api: {loadBalancer: {accessLog: {bucket: b}}}", .lost),
        ("metricsServer: {enabled: true}", .carried), ("snapshotController: {enabled: true}", .carried),
        ("clusterAutoscaler: {enabled: true}", .carried), ("clusterAutoscaler: {enabled: false}", .ignored),
        ("nodeTerminationHandler: {enabled: true}", .changed), ("nodeTerminationHandler: {enableRebalanceDraining: true}", .lost),
        ("awsLoadBalancerController: {enabled: true}", .changed), ("podIdentityWebhook: {enabled: true}", .lost),
        ("externalDns: {provider: external-dns}", .lost), ("addons: [{manifest: channel.yaml}]", .lost),
        ("docker: {version: a}", .ignored), ("gossipConfig: {protocol: mesh}", .ignored), ("isolateMasters: false", .ignored),
        ("etcdClusters: [{provider: Manager}]", .ignored), ("etcdClusters: [{enableEtcdTLS: true}]", .ignored),
        ("future: null", .lost), ("etcdClusters: [{future: false}]", .lost), ("networking: {cni: {future: 1}}", .lost),
        ("isolateMasters: true", .lost), ("docker: {registryMirrors: [m]}", .lost), ("cloudLabels: {team: ''}", .carried),
        ("kubelet: {resolvConf: ''}", .lost), ("kubeAPIServer: {future: null}", .lost), ("sshKeyName: ''", .ignored),
        ("metricsServer: {enabled: false}", .changed), ("encryptionConfig: true", .changed), ("masterInternalName: a", .changed),
        ("kubeDNS: {nodeLocalDNS: {additionalConfig: '{{ .Name }}'}}", .lost),
        ("docker: {future: 1}", .lost), ("docker: {}", .ignored), ("gossipConfig: {secondary: {future: 1}}", .lost),
        ("dnsControllerGossipConfig: {future: 1}", .lost), ("target: {terraform: {future: 1}}", .lost), ("configStore: {future: 1}", .lost),
        ("target: {terraform: {providerExtraConfig: {alias: a}}}", .ignored),
    ]

    private static let nodeRoles: [Case] = [
        ("iam: {profile: arn}", .lost), ("packages: [nfs-common]", .lost), ("additionalUserData: [{name: a}]", .lost),
        ("rootVolumeType: gp3", .carried), ("rootVolumeType: gp2", .changed), ("rootVolumeSize: large", .lost),
    ]

    @Test func eachFieldHasTheExpectedOutcome() throws {
        let plain = try Sample().imported().report
        for (text, outcome) in Self.ofCluster {
            let report = try Sample(cluster: text).imported().report
            #expect(report[outcome].count == plain[outcome].count + 1, "\(text)")
        }
        for (text, outcome) in Self.nodeRoles {
            let report = try Sample(nodes: text).imported().report
            #expect(report[outcome].count == plain[outcome].count + 1, "\(text)")
        }
    }

    @Test func noRowShadowsAnother() {
        for kind in [KopsObject.Kind.cluster, .group] {
            for row in FieldTable.rows(of: kind) {
                for place in row.places {
                    let value: JSONValue = row.value ?? JSONValue.string("any")
                    let field = KopsField(id: KopsField.ID(object: 0, place: 0), path: place.keys, written: "", value: value)
                    #expect(FieldTable.verdict(on: field, of: kind).note == row.verdict.note, "\(place.keys)")
                }
            }
        }
    }
}
