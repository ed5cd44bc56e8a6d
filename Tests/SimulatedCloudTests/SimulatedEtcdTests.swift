import Bootstrap
import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import SimulatedCloud

/// Tests that the simulated etcd behaves like a real one when it has no quorum.
@Suite struct SimulatedEtcdTests {
    private static let cluster = ClusterIdentity(name: "demo", uid: "0011aabb")
    private static let names = ["a", "b", "c"]

    /// Returns a simulator with a bootstrapped three-member cluster.
    private func formed() async throws -> SimulatedWorld {
        let world = SimulatedWorld()
        _ = try await world.ensureNetwork(
            NetworkRequest(cluster: Self.cluster, cidr: nil, podCIDR: Fixtures.podCIDR, serviceCIDR: Fixtures.serviceCIDR, tags: [:]))
        for name in Self.names {
            let record = try await world.createMachine(
                MachineRequest(
                    cluster: Self.cluster, design: Fixtures.design(name: name, zone: "a", role: .controlPlane, instanceType: "local.small"),
                    token: name, tags: [Tag.hostKey: "SHA256:pinned"], hostKey: Secret([]), authorizedKeys: [], toolsCheck: ""))
            let url = "https://\(record.address):2380"
            world.with { contents in
                contents.machines[name]?.files[NodePaths.authorizedKeys] = nil
                contents.machines[name]?.hasEtcdData = true
                contents.machines[name]?.etcdID = contents.networks[Self.cluster.uid]?.etcd.adopt(name, url: url)
            }
        }
        for name in Self.names { try await start(name, in: world) }
        for name in Self.names { #expect(try await works(Etcdctl.healthScript, on: name, in: world)) }
        return world
    }

    private func run(_ script: String, on name: String, in world: SimulatedWorld) async throws -> HostResult {
        let address = try #require(world.with { $0.machines[name]?.record.address })
        return try await world.run(
            script, on: HostEndpoint(machine: name, address: address, hostKeyFingerprint: "SHA256:pinned", identity: Secret([])))
    }

    private func works(_ script: String, on name: String, in world: SimulatedWorld) async throws -> Bool {
        try await run(script, on: name, in: world).exitStatus == 0
    }

    private func start(_ name: String, in world: SimulatedWorld) async throws {
        _ = try await run("systemctl start --no-block \(NodeService.etcd.unit)", on: name, in: world)
    }

    private func stop(_ name: String, in world: SimulatedWorld) async throws {
        _ = try await run("systemctl stop \(NodeService.etcd.unit)", on: name, in: world)
    }

    private func facts(_ name: String, in world: SimulatedWorld) async throws -> HostFacts {
        try ObservationScript.facts(from: try await run(ObservationScript.text, on: name, in: world).text)
    }

    @Test func memberThatLosesQuorumRespondsButListsNoMembers() async throws {
        let world = try await formed()
        for name in ["b", "c"] { try await stop(name, in: world) }
        #expect(try await works(Etcdctl.runsScript, on: "a", in: world))
        #expect(try await works(EtcdBackup.snapshotScript(keep: 2), on: "a", in: world), "a snapshot can still be taken")
        for script in [Etcdctl.healthScript, Etcdctl.membersScript, Etcdctl.addLearner("d", peerURL: "https://10.0.0.9:2380")] {
            #expect(try await !works(script, on: "a", in: world), "\(script)")
        }
        let facts = try await facts("a", in: world)
        #expect(facts.services[.etcd] == "active" && facts.etcd?.leader == nil && facts.etcd?.members == [])
    }

    @Test func memberStartedAloneDoesNotRespondUntilQuorum() async throws {
        let world = try await formed()
        for name in Self.names { try await stop(name, in: world) }
        try await start("a", in: world)
        for script in [Etcdctl.runsScript, Etcdctl.healthScript, EtcdBackup.snapshotScript(keep: 2)] {
            #expect(try await !works(script, on: "a", in: world), "\(script)")
        }
        #expect(try await works(EtcdBackup.snapshotScript(keep: 2, atRest: true), on: "a", in: world))
        let alone = try await facts("a", in: world)
        #expect(alone.services[.etcd] == "activating" && alone.etcd == nil)
        try await start("b", in: world)
        let facts = try await facts("a", in: world)
        #expect(facts.services[.etcd] == "active" && facts.etcd?.knowsMembers == true)
    }

    @Test func deadMemberBlocksAllChangesExceptItsRemoval() async throws {
        let world = try await formed()
        try await stop("c", in: world)
        let members = try ObservationScript.etcdMembers(from: try await run(Etcdctl.membersScript, on: "a", in: world).text)
        func remove(_ name: String) async throws -> HostResult {
            try await run(Etcdctl.remove(try #require(members.first { $0.name == name }).id), on: "a", in: world)
        }
        let add = Etcdctl.addLearner("d", peerURL: "https://10.0.0.9:2380")
        #expect(try await run(add, on: "a", in: world).errorText.contains("unhealthy cluster"))
        #expect(try await remove("b").errorText.contains("unhealthy cluster"))
        #expect(try await remove("c").exitStatus == 0)
        #expect(try await works(add, on: "a", in: world))
    }
}
