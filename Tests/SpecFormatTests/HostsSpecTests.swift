import ClusterModel
import Foundation
import SpecFormat
import TestSupport
import Testing

@Suite struct HostsSpecTests {
    @Test func defaultsAreDerivedFromTheHosts() throws {
        let read = try Specs.decode(HostSpecs.full).get()
        let spec = read.cluster.spec
        #expect(read.warnings.isEmpty)
        #expect(spec.controlPlane.count == 3)
        #expect(spec.controlPlane.zones == ["a"])
        #expect(spec.controlPlane.strategy == .inPlace)
        let pool = try #require(spec.pools.first)
        #expect(pool.count == 2)
        #expect(pool.zones == ["a", "rack-1", "rack-2"])
        #expect(pool.instanceType == "host")
        #expect(pool.update.strategy == .inPlace)
        let jumps: [Int?] = (pool.hosts ?? []).map { $0.login.via?.count }
        #expect(jumps == [nil, 0, nil])
    }

    @Test func minimalSpecHasDefaultSettingsAndNoPools() throws {
        let text = Specs.text("controlPlane: {hosts: [10.0.0.11]}").replacing("provider: local", with: "provider: hosts")
        let spec = try HostSpecs.cluster(text).spec
        #expect(spec.pools.isEmpty)
        #expect(spec.cloud.hosts == HostsCloudSpec())
    }

    @Test(arguments: [HostSpecs.full, HostSpecs.text(), HostSpecs.text(pool: "hosts: []")])
    func specRoundTripsThroughYAMLAndJSON(text: String) throws {
        let cluster = try HostSpecs.cluster(text)
        #expect(try HostSpecs.cluster(SpecEncoder.yaml(cluster)) == cluster)
        let json = try JSONEncoder().encode(cluster)
        #expect(try JSONDecoder().decode(Cluster.self, from: json) == cluster)
        #expect(try HostSpecs.cluster(String(decoding: json, as: UTF8.self)) == cluster)
        let value = try JSONDecoder().decode(JSONValue.self, from: json)
        #expect(JSONSchemaValidator(SpecJSONSchema.document).problems(value) == [])
        #expect(SpecValidation.diagnostics(for: cluster).filter { $0.severity == .error }.isEmpty)
    }

    @Test func removingALineRemovesAHost() throws {
        let old = try HostSpecs.cluster(HostSpecs.text(pool: "hosts: [10.0.0.21, 10.0.0.22]"))
        let yaml = SpecEncoder.yaml(old)
        for key in ["count:", "zones:", "instanceType:", "maxSurge:", "spot:"] { #expect(!yaml.contains(key), "\(key)") }
        let new = try HostSpecs.cluster(yaml.replacing("        - 10.0.0.21\n", with: ""))
        let differences = SpecDiff.differences(old: old, new: new).map(\.description)
        #expect(differences == ["spec.pools[nodes].count: 2 -> 1", "spec.pools[nodes].hosts[10.0.0.21]: was listed"])
    }

    @Test func reorderingHostsIsADifference() throws {
        let old = try HostSpecs.cluster(HostSpecs.text(pool: "count: 1, hosts: [10.0.0.21, 10.0.0.22]"))
        let new = try HostSpecs.cluster(HostSpecs.text(pool: "count: 1, hosts: [10.0.0.22, 10.0.0.21]"))
        let differences = SpecDiff.differences(old: old, new: new).map(\.description)
        #expect(differences == ["spec.pools[nodes].hosts: [10.0.0.21, 10.0.0.22] -> [10.0.0.22, 10.0.0.21]"])
    }

    @Test func setFindsAHostByItsAddress() throws {
        let old = try HostSpecs.cluster(HostSpecs.text())
        let host = "spec.pools[nodes].hosts[10.0.0.21]"
        let new = try HostSpecs.cluster(SpecEdit.apply(["\(host).zone=rack-1", "\(host).via=[]"], to: old))
        #expect(new.spec.pools.first?.zones == ["rack-1"])
        #expect(SpecDiff.differences(old: old, new: new).map(\.description) == ["\(host).via: []", "\(host).zone: rack-1"])
        let longer = try HostSpecs.cluster(SpecEdit.apply(["pools.nodes.hosts=[10.0.0.21, 10.0.0.22]"], to: old))
        #expect(longer.spec.pools.first?.count == 2)
    }

    @Test func flagsSuggestUsingASpecFile() {
        guard case .failure(let failure) = SpecFlags(name: "demo", cloud: "hosts", nodeCount: 2).read() else {
            Issue.record("accepted")
            return
        }
        #expect(failure.diagnostics.map(\.suggestion) == ["use -f FILE with a spec that lists the hosts"])
    }
}
