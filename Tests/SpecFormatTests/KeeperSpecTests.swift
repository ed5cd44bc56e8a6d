import ClusterModel
import SpecFormat
import TestSupport
import Testing

@Suite struct KeeperSpecTests {
    private static let digest = String(repeating: "a", count: 64)
    private static let key = "arn:aws:kms:eu-central-1:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab"
    private static let line = "keeper: {package: 'https://example.com/slipway_1_amd64.deb', sha256: \(digest), store: 's3://all/ours'}"

    /// Returns the errors that adding a keeper to the cluster causes.
    private func errors(_ cluster: Cluster, _ change: (inout KeeperSpec) -> Void = { _ in }) -> [String] {
        let others: [String] = SpecValidation.diagnostics(for: cluster).map(\.message)
        var keeper = KeeperSpec(package: "/srv/slipway.deb", sha256: Self.digest, store: "s3://all")
        change(&keeper)
        var changed = cluster
        changed.spec.keeper = keeper
        return SpecValidation.diagnostics(for: changed).map(\.message).filter { !others.contains($0) }
    }

    @Test func keeperSpecRoundTrips() throws {
        let cluster = try HostSpecs.cluster(HostSpecs.text(more: Self.line))
        #expect(cluster.spec.keeper?.folder?.url == "s3://all/ours")
        #expect(try HostSpecs.cluster(SpecEncoder.yaml(cluster)) == cluster)
    }

    @Test func unusableSettingsOnHostsAreRejected() throws {
        let hosts = try HostSpecs.cluster(HostSpecs.text())
        #expect(errors(hosts) == [])
        for text in ["", "slipway.deb", "https://example.com", "https://ann:secret@example.com/a.deb", "https://example.com/a.deb?b=c"] {
            let found: [String] = errors(hosts) { $0.package = text }
            #expect(found == ["this is neither a URL nor an absolute path"], "\(text)")
        }
        let digest: [String] = errors(hosts) { $0.sha256 = "abc" }
        let folder: [String] = errors(hosts) { $0.store = "/srv/slipway" }
        let key: [String] = errors(hosts) { $0.kmsKey = Self.key }
        #expect(digest == ["this is not a valid SHA-256 digest"])
        #expect(folder == ["machines can only share a store in a bucket"])
        #expect(key == ["machines of this cloud have no role that could use the key"])
        #expect(errors(try Specs.cluster()) == ["local machines cannot repair each other"])
    }

    @Test func packageIsOptionalButNeedsItsDigest() throws {
        let hosts = try HostSpecs.cluster(HostSpecs.text(more: "keeper: {store: 's3://all/ours', exposeMetrics: true}"))
        #expect(try HostSpecs.cluster(SpecEncoder.yaml(hosts)) == hosts && hosts.spec.keeper?.package == nil)
        #expect(errors(hosts) { $0.sha256 = nil } == ["package and sha256 go together"])
        #expect(errors(hosts) { $0.package = nil } == ["package and sha256 go together"])
    }

    @Test func repairAndAutoscalerSettingsAreChecked() throws {
        func paths(_ cluster: Cluster) -> [String] {
            SpecValidation.diagnostics(for: cluster).filter { $0.severity == .error }.map { "\($0.path)" }.sorted()
        }
        var cluster = try HostSpecs.cluster(HostSpecs.text(more: "repair: {wait: 5m, maxPerHour: 1, maxUnhealthyPercent: 50}"))
        #expect(try HostSpecs.cluster(SpecEncoder.yaml(cluster)) == cluster && cluster.spec.repair?.wait == Seconds(300))
        cluster.spec.repair?.wait = Seconds(60)
        cluster.spec.repair?.maxUnhealthyPercent = 101
        cluster.spec.repair?.controlPlane = true
        #expect(paths(cluster) == ["spec.repair.controlPlane", "spec.repair.maxUnhealthyPercent", "spec.repair.wait"])

        var local = try Specs.cluster()
        local.spec.kubernetesVersion = SupportedVersions.example
        local.spec.addons = [
            AddonSpec(name: "dns", flags: ["v": "2"]),
            AddonSpec(name: "autoscaler", flags: ["v": "2", "scale-down-uneeded-time": "2m", "cloud-provider": "aws"]),
        ]
        #expect(paths(local).count == 3, "\(paths(local))")
    }

    @Test func keeperOnAWSNeedsKMSKeyAndReachableAssets() {
        var aws = Fixtures.cluster(zones: ["eu-central-1a"])
        aws.spec.cloud = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "eu-central-1"))
        aws.spec.assets = AssetsSpec()
        let whole: [String] = errors(aws) { $0.kmsKey = Self.key }
        let alias: [String] = errors(aws) { $0.kmsKey = "alias/slipway" }
        #expect(whole == [])
        #expect(alias == ["the keeper needs the ARN of the KMS key of the secrets"])
        #expect(errors(aws) == alias)
        aws.spec.assets = AssetsSpec(source: "/mirror")
        let folder: [String] = errors(aws) { $0.kmsKey = Self.key }
        #expect(folder == ["the keeper cannot read the folder of assets.source"])
    }

    @Test func keeperOnAWSBesideWorkloadsGetsAWarning() {
        var aws = Fixtures.cluster(zones: ["eu-central-1a"])
        aws.spec.cloud = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "eu-central-1"))
        aws.spec.keeper = KeeperSpec(package: "/srv/slipway.deb", sha256: Self.digest, store: "s3://all", kmsKey: Self.key)
        #expect(!warnsAboutRole(aws))
        aws.spec.controlPlane.taints = []
        #expect(warnsAboutRole(aws))
        aws.spec.podSecurity = .baseline
        #expect(!warnsAboutRole(aws))
        aws.spec.controlPlane.metadataHopLimit = 2
        #expect(warnsAboutRole(aws))
    }

    private func warnsAboutRole(_ cluster: Cluster) -> Bool {
        SpecValidation.diagnostics(for: cluster).contains { $0.severity == .warning && $0.message.contains("the keeper's IAM role") }
    }
}
