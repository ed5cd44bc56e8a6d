import ClusterModel
import SimulatedCloud
import TestSupport
import Testing

/// Tests repeated requests to create a machine.
@Suite struct SimulatedMachinesTests {
    private static let cluster = ClusterIdentity(name: "demo", uid: "0011aabb")

    private func make(_ world: SimulatedWorld, token: String, instanceType: String = "local.small") async throws -> MachineRecord {
        try await world.createMachine(
            MachineRequest(
                cluster: Self.cluster,
                design: Fixtures.design(name: "demo-nodes-a-1", zone: "a", role: .worker, instanceType: instanceType), token: token,
                tags: [:], hostKey: Secret([]), authorizedKeys: [], toolsCheck: ""))
    }

    @Test func createIsIdempotentPerToken() async throws {
        let world = SimulatedWorld()
        _ = try await world.ensureNetwork(
            NetworkRequest(cluster: Self.cluster, cidr: nil, podCIDR: Fixtures.podCIDR, serviceCIDR: Fixtures.serviceCIDR, tags: [:]))
        let first = try await make(world, token: "one")
        #expect(try await make(world, token: "one") == first)
        let error = await #expect(throws: SlipwayError.self) { try await make(world, token: "one", instanceType: "local.medium") }
        #expect(error?.cause.contains("IdempotentParameterMismatch") == true && error?.retry != .transient)
        let second = try await make(world, token: "two", instanceType: "local.medium")
        #expect(second.name == first.name && second.providerID != first.providerID && second.address != first.address)
        #expect(try await world.observe(Self.cluster).machines.count == 2)
        try await world.deleteMachine(Self.cluster, name: first.name)
        #expect(try await world.observe(Self.cluster).machines.isEmpty)
    }
}
