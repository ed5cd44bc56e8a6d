import ClusterModel
import SimulatedCloud
import TestSupport
import Testing

/// Tests repeated requests to create a machine.
@Suite struct SimulatedMachinesTests {
    private static let cluster = ClusterIdentity(name: "demo", uid: "0011aabb")

    private func make(_ simulator: Simulator, token: String, instanceType: String = "local.small") async throws -> MachineRecord {
        try await simulator.createMachine(
            MachineRequest(
                cluster: Self.cluster,
                definition: Fixtures.definition(name: "demo-nodes-a-1", zone: "a", role: .worker, instanceType: instanceType), token: token,
                tags: [:], hostKey: Secret([]), authorizedKeys: [], toolsCheck: ""))
    }

    @Test func createIsIdempotentPerToken() async throws {
        let simulator = Simulator()
        _ = try await simulator.ensureNetwork(
            NetworkRequest(cluster: Self.cluster, cidr: nil, podCIDR: Fixtures.podCIDR, serviceCIDR: Fixtures.serviceCIDR, tags: [:]))
        let first = try await make(simulator, token: "one")
        #expect(try await make(simulator, token: "one") == first)
        let error = await #expect(throws: SlipwayError.self) { try await make(simulator, token: "one", instanceType: "local.medium") }
        #expect(error?.cause.contains("IdempotentParameterMismatch") == true && error?.retry != .transient)
        let second = try await make(simulator, token: "two", instanceType: "local.medium")
        #expect(second.name == first.name && second.providerID != first.providerID && second.address != first.address)
        #expect(try await simulator.observe(Self.cluster).machines.count == 2)
        try await simulator.deleteMachine(Self.cluster, name: first.name)
        #expect(try await simulator.observe(Self.cluster).machines.isEmpty)
    }
}
