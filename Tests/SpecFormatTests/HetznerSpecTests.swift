import ClusterModel
import SpecFormat
import Testing

@Suite struct HetznerSpecTests {
    private static func text(_ settings: String = "{}", _ lines: String = "") -> String {
        Specs.text("access: {api: [203.0.113.7/32], ssh: [203.0.113.7/32]}\n\(lines)")
            .replacing("cloud: {provider: local}", with: "cloud: {provider: hetzner, hetzner: \(settings)}")
    }

    private static func cluster(_ settings: String = "{}") throws -> Cluster { try Specs.decode(text(settings)).get().cluster }

    @Test func theDefaultNetworkHoldsThePodsButNotTheServices() throws {
        let spec = try Self.cluster().spec
        let range = try #require(spec.cloud.hetzner).networkRange(pods: spec.network.podCIDR)
        #expect("\(range)" == "10.240.0.0/13" && range.contains(spec.network.podCIDR) && !range.overlaps(spec.network.serviceCIDR))
        #expect(spec.controlPlane.instanceType == "cpx22")
    }

    @Test func settingsSurviveWriting() throws {
        let cluster = try Self.cluster("{cidr: 10.0.0.0/24, image: 123456}")
        #expect(cluster.spec.cloud.hetzner?.image == "123456")
        #expect(try Specs.decode(SpecEncoder.yaml(cluster)).get().cluster == cluster)
    }

    @Test func theRangeIsImmutableAndOnlyAnotherImageReplacesMachines() throws {
        let old = try Self.cluster().spec
        let moved = try Self.cluster("{cidr: 10.0.0.0/24}").spec
        #expect(moved.cloud.settings.immutableChange(since: old.cloud, network: nil)?.field == "spec.cloud.hetzner.cidr")
        #expect(try Self.cluster("{image: debian-13}").spec.template(of: "nodes") == old.template(of: "nodes"))
        #expect(try Self.cluster("{image: ubuntu-24.04}").spec.template(of: "nodes") != old.template(of: "nodes"))
    }

    private static let mistakes: [(settings: String, lines: String, message: String)] = [
        ("{image: Debian/13}", "", "is not a valid image name or ID"),
        ("{cidr: 192.168.0.0/24}", "", "no private network holds both"),
        ("{}", "network: {podCIDR: 100.96.0.0/11}", "no private network holds both"),
        ("{cidr: 10.245.0.0/24}", "", "would be among the pods"),
        ("{cidr: 172.16.0.0/24}", "network: {podCIDR: 172.31.0.0/16}", "Hetzner uses 172.31.1.1"),
        ("{}", "network: {egress: false}", "always have internet access"),
        ("{}", "controlPlane: {zones: [fsn1-dc14]}", "is not a valid location name"),
        ("{}", "controlPlane: {instanceType: t3.medium}", "is not a valid server type name"),
        ("{}", "pools: [{name: nodes, count: 99}]", "a network holds 100"),
    ]

    @Test(arguments: mistakes) func mistakesAreErrors(settings: String, lines: String, message: String) {
        let errors: [String] = Specs.findings(Self.text(settings, lines)).filter { $0.severity == .error }.map(\.message)
        #expect(errors.contains { $0.contains(message) }, "\(errors)")
    }

    @Test func aKeeperNeedsTheStoresCredentialsAndKey() {
        func missing(_ paths: [String]) -> Int {
            let files = paths.map { "{path: /etc/slipway-keeper/\($0), content: 'x', secret: true}" }.joined(separator: ", ")
            let findings = Specs.findings(Self.text("{}", "keeper: {store: 's3://all/ours'}\ncontrolPlane: {files: [\(files)]}"))
            #expect(findings.filter { $0.severity == .error }.map(\.message) == [])
            return findings.filter { $0.message.contains("the keeper cannot start") }.count
        }
        #expect(missing(["other"]) == 2)
        #expect(missing(["environment"]) == 1)
        #expect(missing(["environment", ".config/slipway/key"]) == 0)
    }
}
