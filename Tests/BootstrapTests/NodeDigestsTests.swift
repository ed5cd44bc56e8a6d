import ClusterModel
import TestSupport
import TestTiers
import Testing

@testable import Bootstrap

@Suite(.tier(.sampled)) struct NodeDigestsTests {
    private static func input(
        _ machine: String, range: String = "10.244.7.0/24", role: MachineRole = .worker, version: KubernetesVersion = Fixtures.version,
        pods: String = "10.244.0.0/16"
    ) throws -> NodeContentInput {
        var spec = Fixtures.cluster().spec
        spec.kubernetesVersion = version
        spec.network.podCIDR = Fixtures.cidr(pods)
        let definition = DesiredMachine(
            name: machine, pool: role == .controlPlane ? MachineRole.controlPlanePool : "nodes", zone: "local-a", role: role, ordinal: 1,
            instanceType: "local.small", podCIDR: Fixtures.cidr(range))
        return try NodeContentInput(
            cluster: ClusterIdentity(name: "demo", uid: "0011aabb"), spec: spec, machine: definition, secretsVersion: "one")
    }

    @Test(arguments: TestDepth.isLong ? [20, 24, 28, 32, 36] : [20, 36]) func digestsMatchFullRender(minor: Int) throws {
        let digests = NodeDigests()
        let version = KubernetesVersion(major: 1, minor: minor, patch: 2)
        for role in [MachineRole.controlPlane, .worker] {
            for (name, range) in [
                ("demo-nodes-a-1", "10.244.7.0/24"), ("demo-nodes-a-1", "10.244.8.0/24"), ("d-n-a-12345", "10.1.2.0/24"),
                ("demo-" + String(repeating: "long", count: 14), "192.168.200.0/24"), ("demo-nodes-no-1", "10.244.7.0/24"),
                ("demo-nodes-a-2", "10.244.9.0/24"), ("demo-nodes-a-3", "10.244.10.0/24"),
            ] {
                let input = try Self.input(name, range: range, role: role, version: version)
                #expect(try digests.specDigest(of: input) == NodeContent.specDigest(of: input), "\(name) \(range)")
            }
        }
    }

    @Test func digestsOfManyMachinesMatchFullRenderAndFailSeparately() throws {
        let spec = Fixtures.cluster(zones: ["local-a", "local-b", "local-c"]).spec
        func machine(_ ordinal: Int, zone: String, name: String? = nil) -> DesiredMachine {
            DesiredMachine(
                name: name ?? "demo-nodes-\(ordinal)", pool: "nodes", zone: zone, role: .worker, ordinal: ordinal,
                instanceType: "local.small", podCIDR: Fixtures.cidr("10.244.\(ordinal).0/24"))
        }
        func input(_ machine: DesiredMachine) throws -> NodeContentInput {
            guard machine.name != "broken" else { throw CancellationError() }
            return try NodeContentInput(
                cluster: ClusterIdentity(name: "demo", uid: "0011aabb"), spec: spec, machine: machine, secretsVersion: "one")
        }
        // Each of the two zones needs a second batch.
        let pooled: [DesiredMachine] = (1...70).map { machine($0, zone: $0.isMultiple(of: 2) ? "local-a" : "local-b") }
        let others = [
            machine(71, zone: "local-c"), machine(72, zone: "local-a", name: "broken"), machine(73, zone: "local-a", name: "1e5"),
        ]
        let machines = pooled + others
        let digests: [String?] = NodeDigests().specDigests(of: machines, input: input).map { try? $0.get() }
        #expect(Set(digests).count == 73)
        #expect(digests[71] == nil)
        for index in [0, 1, 63, 64, 69, 70, 72] {
            let expected = try NodeContent.specDigest(of: input(machines[index]))
            #expect(digests[index] == expected)
        }
    }

    /// Covers names that need quoting, and pod ranges that have another size or also appear elsewhere in the content.
    @Test func digestsMatchFullRenderForUnusualValues() throws {
        let digests = NodeDigests()
        for (name, range, pods) in [
            ("a b'\"$%", "10.244.7.0/24", "10.244.0.0/16"), ("1e5", "10.244.7.0/24", "10.244.0.0/16"),
            ("demo-nodes-a-1", "10.244.7.0/26", "10.244.0.0/16"), ("demo-nodes-a-1", "203.0.113.0/24", "203.0.113.0/24"),
            ("demo-nodes-a-1", "203.0.112.0/24", "203.0.112.0/20"),
        ] {
            let input = try Self.input(name, range: range, pods: pods)
            #expect(try digests.specDigest(of: input) == NodeContent.specDigest(of: input), "\(name) \(range)")
        }
    }
}
