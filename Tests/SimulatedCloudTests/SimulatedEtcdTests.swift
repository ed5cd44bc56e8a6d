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
    private func formed() async throws -> Simulator {
        let simulator = Simulator()
        _ = try await simulator.ensureNetwork(
            NetworkRequest(cluster: Self.cluster, cidr: nil, podCIDR: Fixtures.podCIDR, serviceCIDR: Fixtures.serviceCIDR, tags: [:]))
        for name in Self.names {
            let record = try await simulator.createMachine(
                MachineRequest(
                    cluster: Self.cluster,
                    definition: Fixtures.definition(name: name, zone: "a", role: .controlPlane, instanceType: "local.small"),
                    token: name, tags: [Tag.hostKey: "SHA256:pinned"], hostKey: Secret([]), authorizedKeys: [], toolsCheck: ""))
            let url = "https://\(record.address):2380"
            simulator.with { contents in
                contents.machines[name]?.files[NodePaths.authorizedKeys] = nil
                contents.machines[name]?.hasEtcdData = true
                contents.machines[name]?.etcdID = contents.networks[Self.cluster.uid]?.etcd.adopt(name, url: url)
            }
        }
        for name in Self.names { try await start(name, in: simulator) }
        for name in Self.names { #expect(try await works(Etcdctl.healthScript, on: name, in: simulator)) }
        return simulator
    }

    private func run(_ script: HostScript, on name: String, in simulator: Simulator) async throws -> HostResult {
        let address = try #require(simulator.with { $0.machines[name]?.record.address })
        return try await simulator.run(
            script, on: HostEndpoint(machine: name, address: address, hostKeyFingerprint: "SHA256:pinned", identity: Secret([])))
    }

    private func works(_ script: HostScript, on name: String, in simulator: Simulator) async throws -> Bool {
        try await run(script, on: name, in: simulator).exitStatus == 0
    }

    private func start(_ name: String, in simulator: Simulator) async throws {
        _ = try await run(HostScript(.startServices([.etcd]), ""), on: name, in: simulator)
    }

    private func stop(_ name: String, in simulator: Simulator) async throws {
        _ = try await run(HostScript(.stopServices([.etcd]), ""), on: name, in: simulator)
    }

    private func facts(_ name: String, in simulator: Simulator) async throws -> HostFacts {
        try ObservationScript.facts(from: try await run(ObservationScript.script, on: name, in: simulator).text)
    }

    @Test func memberThatLosesQuorumRespondsButListsNoMembers() async throws {
        let simulator = try await formed()
        for name in ["b", "c"] { try await stop(name, in: simulator) }
        #expect(try await works(Etcdctl.isRunningScript, on: "a", in: simulator))
        #expect(try await works(EtcdBackup.snapshotScript(keep: 2), on: "a", in: simulator), "a snapshot can still be taken")
        for script in [Etcdctl.healthScript, Etcdctl.membersScript, Etcdctl.addLearner("d", peerURL: "https://10.0.0.9:2380")] {
            #expect(try await !works(script, on: "a", in: simulator), "\(script.name)")
        }
        let facts = try await facts("a", in: simulator)
        #expect(facts.services[.etcd] == .active && facts.etcd?.leader == nil && facts.etcd?.members == [])
    }

    @Test func memberStartedAloneDoesNotRespondUntilQuorum() async throws {
        let simulator = try await formed()
        for name in Self.names { try await stop(name, in: simulator) }
        try await start("a", in: simulator)
        for script in [Etcdctl.isRunningScript, Etcdctl.healthScript, EtcdBackup.snapshotScript(keep: 2)] {
            #expect(try await !works(script, on: "a", in: simulator), "\(script.name)")
        }
        #expect(try await works(EtcdBackup.snapshotScript(keep: 2, atRest: true), on: "a", in: simulator))
        let alone = try await facts("a", in: simulator)
        #expect(alone.services[.etcd] == .activating && alone.etcd == nil)
        try await start("b", in: simulator)
        let facts = try await facts("a", in: simulator)
        #expect(facts.services[.etcd] == .active && facts.etcd?.knowsMembers == true)
    }

    @Test func deadMemberBlocksAllChangesExceptItsRemoval() async throws {
        let simulator = try await formed()
        try await stop("c", in: simulator)
        let members = try ObservationScript.etcdMembers(from: try await run(Etcdctl.membersScript, on: "a", in: simulator).text)
        func remove(_ name: String) async throws -> HostResult {
            try await run(Etcdctl.remove(try #require(members.first { $0.name == name }).id), on: "a", in: simulator)
        }
        let add = Etcdctl.addLearner("d", peerURL: "https://10.0.0.9:2380")
        #expect(try await run(add, on: "a", in: simulator).errorText.contains("unhealthy cluster"))
        #expect(try await remove("b").errorText.contains("unhealthy cluster"))
        #expect(try await remove("c").exitStatus == 0)
        #expect(try await works(add, on: "a", in: simulator))
    }
}
