import ClusterModel
import SpecFormat
import Testing

@Suite struct HostsRulesTests {
    /// Expects exactly one error, at `path`, whose message contains `words`.
    private func expect(_ text: String, at path: String, _ words: String, sourceLocation: SourceLocation = #_sourceLocation) {
        let errors = Specs.findings(text).filter { $0.severity == .error }
        #expect(errors.map(\.path) == ["spec.\(path)"], "\(errors)", sourceLocation: sourceLocation)
        #expect(errors.allSatisfy { $0.message.contains(words) && $0.line != nil }, "\(errors)", sourceLocation: sourceLocation)
    }

    @Test func poolScalesWithinItsHostList() throws {
        let hosts = "hosts: [10.0.0.21, 10.0.0.22, 10.0.0.23]"
        for (limits, least) in [("min: 1, max: 3", 1), ("count: 2, max: 3", 2), ("max: 3", 3)] {
            let pool = try HostSpecs.cluster(HostSpecs.text(pool: "\(limits), \(hosts)")).spec.pools[0]
            #expect(pool.count == least && pool.minimum == least && pool.maximum == 3, "\(limits)")
        }
        expect(HostSpecs.text(pool: "min: 1, max: 4, \(hosts)"), at: "pools[0].max", "more than the 3 hosts")
        expect(HostSpecs.text(pool: "min: 0, max: 3, \(hosts)"), at: "pools[0].min", "from zero")
    }

    @Test func invalidHostAddressesAreRejected() {
        let cases: [(String, String, String)] = [
            ("node.example.com", "", "an IPv4 address is needed"), ("'ops@10.0.0.21'", "", "more than an IPv4 address"),
            ("{user: ops}", ".address", "is missing"), ("0.0.0.0", ".address", "not a host address"),
            ("224.0.0.1", ".address", "multicast"),
            ("255.255.255.255", ".address", "broadcast"), ("{address: 10.0.0.11, port: 23}", ".address", "listed twice"),
            ("10.244.0.5", ".address", "range for pods"), ("10.96.0.5", ".address", "range for services"),
        ]
        for (host, field, words) in cases { expect(HostSpecs.text(pool: "hosts: [\(host)]"), at: "pools[0].hosts[0]\(field)", words) }
    }

    @Test func invalidHostFieldsAreRejected() {
        let cases: [(String, String, String)] = [
            ("port: 0", "port", "out of range"), ("port: 65536", "port", "out of range"), ("user: '-x'", "user", "plain user name"),
            ("user: a b", "user", "plain user name"), ("identity: id", "identity", "absolute"), ("zone: Rack", "zone", "a zone's name"),
            ("hostKey: 'SHA256:a'", "hostKey", "fingerprint"), ("via: [a_b]", "via[0].address", "neither"),
            ("via: [{address: a, port: 0}]", "via[0].port", "out of range"),
            ("clusterAddress: 10.0.0.11", "clusterAddress", "another host"),
            ("clusterAddress: 10.244.0.1", "clusterAddress", "range for pods"),
        ]
        for (fields, field, words) in cases {
            expect(HostSpecs.text(pool: "hosts: [{address: 10.0.0.21, \(fields)}]"), at: "pools[0].hosts[0].\(field)", words)
        }
    }

    @Test func duplicateHostKeysAndClusterAddressesAreRejected() {
        for (key, value) in [("hostKey", HostSpecs.key), ("clusterAddress", "10.0.1.1")] {
            let pool = "hosts: [{address: 10.0.0.21, \(key): '\(value)'}, {address: 10.0.0.22, \(key): '\(value)'}]"
            expect(HostSpecs.text(pool: pool), at: "pools[0].hosts[1].\(key)", "spec.pools[0].hosts[0] as well")
        }
    }

    @Test func invalidPoolAndControlPlaneFieldsAreRejected() {
        let cases: [(String, String, String)] = [
            ("count: 2", "count", "more than the 1 host"), ("zones: [b]", "zones", "follow from the hosts"),
            ("instanceType: big", "instanceType", "no instance types"), ("update: {strategy: replace}", "update.strategy", "in place"),
            ("update: {maxSurge: 2}", "update.maxSurge", "in place"),
        ]
        for (fields, field, words) in cases {
            expect(HostSpecs.text(pool: "hosts: [10.0.0.21], \(fields)"), at: "pools[0].\(field)", words)
        }
        expect(HostSpecs.text(pool: "count: 1"), at: "pools[0].hosts", "is missing")
        expect(HostSpecs.text(plane: "{}"), at: "controlPlane.hosts", "is missing")
        expect(HostSpecs.text(plane: "{hosts: []}"), at: "controlPlane.hosts", "at least one")
        expect(HostSpecs.text(plane: "{hosts: [10.0.0.11, 10.0.0.12]}"), at: "controlPlane.hosts", "even number")
        expect(HostSpecs.text(plane: "{count: 2, hosts: [10.0.0.11, 10.0.0.12]}"), at: "controlPlane.count", "even number")
        expect(HostSpecs.text(plane: "{hosts: [10.0.0.11], update: {strategy: replace}}"), at: "controlPlane.update.strategy", "in place")
        expect(Specs.text("pools: [{name: nodes, hosts: [10.0.0.21]}]"), at: "pools[0].hosts", "the cloud is local")
    }

    @Test func invalidCloudSettingsAreRejected() {
        expect(HostSpecs.text(settings: "{network: 10.244.1.0/24}"), at: "cloud.hosts.network", "range for pods")
        expect(HostSpecs.text(settings: "{apiAddress: 'https://a'}"), at: "cloud.hosts.apiAddress", "neither")
        expect(HostSpecs.text(settings: "{tunnel: {mtu: 9000}}"), at: "cloud.hosts.tunnel.mtu", "out of range")
        expect(HostSpecs.text(settings: "{tunnel: {port: 0}}"), at: "cloud.hosts.tunnel.port", "out of range")
        expect(HostSpecs.text(settings: "{login: {identity: id}}"), at: "cloud.hosts.login.identity", "absolute")
        expect(
            HostSpecs.text(settings: "{network: 10.0.0.0/24}", pool: "hosts: [{address: 10.0.0.21, clusterAddress: 10.0.1.21}]"),
            at: "pools[0].hosts[0].clusterAddress", "outside")
        expect(HostSpecs.text(more: "network: {egress: false}"), at: "network.egress", "firewalls")
        let keys = Specs.findings(HostSpecs.text(more: "access: {sshPublicKeys: [x]}"))
        #expect(keys.contains { $0.message == "Slipway never changes who may log in to a host" })
    }

    /// Only the addresses at which hosts reach each other must be outside the cluster's ranges.
    @Test func loginAddressMayBeInThePodRange() {
        #expect(Specs.findings(HostSpecs.text(settings: "{network: 10.0.0.0/24}", pool: "hosts: [10.244.0.5]")).isEmpty)
        #expect(Specs.findings(HostSpecs.text(pool: "hosts: [{address: 10.244.0.5, clusterAddress: 10.0.0.21}]")).isEmpty)
    }

    @Test func zoneWarningAppearsOnlyWithExplicitZones() {
        #expect(Specs.findings(HostSpecs.text(plane: "{hosts: [10.0.0.11, 10.0.0.12, 10.0.0.13]}")).isEmpty)
        let found = Specs.findings(HostSpecs.text(plane: "{hosts: [10.0.0.11, 10.0.0.12, {address: 10.0.0.13, zone: b}]}"))
        #expect(found.map(\.message) == ["the control plane does not survive the loss of a zone"])
    }
}
