import ClusterModel
import SpecFormat
import Testing

/// The advice for a lost host must lead to a valid spec.
@Suite struct HostRemovalTests {
    private static let one = "hosts: [10.0.0.21]"
    private static let two = "hosts: [10.0.0.21, 10.0.0.22]"
    private static let pools: [(before: String, edit: String, after: String)] = [
        ("count: 1, \(two)", "", "count: 1, \(one)"),
        ("count: 2, \(two)", " and set pools.nodes.count to 1", "count: 1, \(one)"),
        ("count: 1, \(one)", " and set pools.nodes.count to 0", "count: 0, hosts: []"),
        ("min: 1, max: 2, \(two)", " and set pools.nodes.max to 1", "min: 1, max: 1, \(one)"),
        ("min: 2, max: 2, \(two)", " and set pools.nodes.min and pools.nodes.max to 1", "min: 1, max: 1, \(one)"),
        (
            "count: 1, update: {strategy: replace}, \(two)", " and set pools.nodes.update.strategy to inPlace",
            "count: 1, update: {strategy: inPlace}, \(one)"
        ),
    ]

    @Test func adviceForAWorkerNamesEveryFieldThatMustChange() throws {
        for (before, edit, after) in Self.pools {
            let spec = try HostSpecs.cluster(HostSpecs.text(pool: before)).spec
            #expect(HostRemoval(spec).advice(for: ["10.0.0.21"].compactMap { IPv4Address($0) }) == "remove its line from the spec\(edit)")
            #expect(Specs.findings(HostSpecs.text(pool: after)).allSatisfy { $0.severity != .error }, "\(after)")
        }
    }

    @Test func lastHostOfTheControlPlaneOrAnAutoscaledPoolIsReplaced() throws {
        let spec = try HostSpecs.cluster(HostSpecs.text(pool: "min: 1, max: 1, \(Self.one)")).spec
        for pool in [MachineRole.controlPlanePool, "nodes"] {
            let hosts = (spec.hosts(of: pool) ?? []).map(\.address)
            #expect(HostRemoval(spec).advice(for: hosts) == "list another host in its place")
        }
    }

    @Test func severalHostsGetOneAdvice() throws {
        let spec = try HostSpecs.cluster(HostSpecs.text(pool: "count: 3, hosts: [10.0.0.21, 10.0.0.22, 10.0.0.23]")).spec
        let hosts = ["10.0.0.23", "10.0.0.21"].compactMap { IPv4Address($0) }
        let advice = "if 10.0.0.21 and 10.0.0.23 are gone for good, remove their lines from the spec and set pools.nodes.count to 1"
        #expect(HostRemoval(spec).adviceIfGone(hosts) == advice)
    }
}
