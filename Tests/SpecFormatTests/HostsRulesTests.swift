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

    @Test func addedAddressesMustBeFree() {
        let cases: [(String, String, String)] = [
            ("floatingAddress", "10.0.0.21", "address of a host"), ("floatingAddress", "10.244.0.1", "range for pods"),
            ("loadBalancerAddresses", "10.0.0.20-10.0.0.30", "contains the host 10.0.0.21"),
            ("loadBalancerAddresses", "10.96.3.0/28", "range for services"), ("loadBalancerAddresses", "10.0.0.9-10.0.0.1", "not a range"),
        ]
        for (field, value, words) in cases { expect(HostSpecs.text(settings: "{\(field): \(value)}"), at: "cloud.hosts.\(field)", words) }
        expect(HostSpecs.text(more: "addons: [{name: load-balancer}]"), at: "addons[0].name", "needs addresses")
    }

    @Test func routerIDCanBeChosen() {
        #expect(Specs.findings(HostSpecs.text(settings: "{floatingAddress: 10.0.0.10, vrrpRouterID: 255}")).isEmpty)
        for id in [0, 256] {
            expect(HostSpecs.text(settings: "{floatingAddress: 10.0.0.10, vrrpRouterID: \(id)}"), at: "cloud.hosts.vrrpRouterID", "range")
        }
        #expect(Specs.findings(HostSpecs.text(settings: "{vrrpRouterID: 7}")).map(\.severity) == [.warning])
    }

    @Test func publicAddressesWithoutEncryptionGetAWarning() throws {
        func warns(_ settings: String, _ host: String = "203.0.113.7") -> Bool {
            Specs.findings(HostSpecs.text(settings: settings, pool: "hosts: [\(host)]")).contains { $0.message.contains("not encrypted") }
        }
        #expect(warns("{}"))
        #expect(!warns("{tunnel: {encryption: wireguard}}") && !warns("{tunnel: {encryption: none}}") && !warns("{network: 10.0.0.0/24}"))
        #expect(!warns("{}", "{address: 203.0.113.7, clusterAddress: 100.64.0.7}"))
    }

    @Test func oneUntaintedHostIsAClusterWithoutWarnings() {
        #expect(Specs.findings(HostSpecs.text(plane: "{hosts: [10.0.0.11], taints: []}", pool: "hosts: []")).isEmpty)
    }

    @Test func encryptionLowersTheDefaultMTU() throws {
        for (tunnel, mtu) in [("encryption: wireguard", 1420), ("encryption: wireguard, mtu: 1450", 1450), ("encryption: none", 1450)] {
            #expect(try HostSpecs.cluster(HostSpecs.text(settings: "{tunnel: {\(tunnel)}}")).spec.cloud.hosts?.tunnel.mtu == mtu)
        }
    }

    @Test func backupsNeedAPlainEndpoint() {
        expect(HostSpecs.text(more: "backups: {store: 's3://bucket'}"), at: "backups.store", "cannot log in")
        for url in ["s3.example.com", "https://key:secret@s3.example.com", "https://s3.example.com/a b"] {
            expect(
                HostSpecs.text(more: "backups: {store: 's3://bucket', endpoint: '\(url)'}"), at: "backups.endpoint",
                "only a host and a port")
        }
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
            ("hostKey: 'SHA256:a'", "hostKey", "fingerprint"), ("via: ['a b']", "via[0].address", "neither"),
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
        expect(HostSpecs.text(plane: "{hosts: [10.0.0.11], update: {strategy: replace}}"), at: "controlPlane.update.strategy", "in place")
        expect(Specs.text("pools: [{name: nodes, hosts: [10.0.0.21]}]"), at: "pools[0].hosts", "the cloud is local")
    }

    /// Only the planner knows whether the cluster is new. `DeadHostTests` covers its refusal.
    @Test func twoControlPlaneHostsAreAWarning() {
        for (fields, field) in [("", "hosts"), ("count: 2, ", "count")] {
            let findings = Specs.findings(HostSpecs.text(plane: "{\(fields)hosts: [10.0.0.11, 10.0.0.12]}"))
            #expect(findings.map(\.path) == ["spec.controlPlane.\(field)"], "\(findings)")
            #expect(findings.allSatisfy { $0.severity == .warning && $0.message.contains("even number") })
        }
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
