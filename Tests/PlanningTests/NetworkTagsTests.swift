import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Planning

/// The network's tags outlive the state, so the planner must never ignore or misread them.
@Suite struct NetworkTagsTests {
    @Test(arguments: [(Tag.etcdMark, "sealed demo-0011aabb"), (Tag.etcdMark, ""), (Tag.highWaterPrefix + "nodes", "two")])
    func unrecognizedTagValueIsRefused(_ key: String, _ value: String) throws {
        var world = World()
        try world.converge()
        // Simulate a lost state, where only the tag shows that etcd was bootstrapped.
        world.state.etcd = .none
        world.observation.cloud.network?.tags[key] = value
        func refuse(_ plan: () throws -> Void) throws {
            let error = try #require(throws: SlipwayError.self) { try plan() }
            #expect(error.code == .refused && error.cause.contains(key) && error.cause.contains("'\(value)'"), "\(error)")
        }
        try refuse { _ = try world.plan() }
        try refuse { _ = try Planner.repair(world.input) }
        try refuse { _ = try Planner.roll(world.input, .all) }
        try refuse {
            _ = try StateRebuild(
                world.state.identity, lineage: "new", serial: 9, desired: world.desired,
                cloud: CloudObservation(network: world.observation.cloud.network))
        }
    }

    /// The state is an older copy, which is missing a running machine that has a pod range.
    @Test(arguments: ["route", "tag"]) func podRangeOfAnUnrecordedMachineIsNotReused(_ witness: String) throws {
        var world = World()
        try world.converge()
        let old = world.state
        world.desired = Fixtures.cluster(workers: 2)
        try world.converge()
        let second = try #require(world.state.machines["demo-nodes-a-2"])
        world.state = old
        world.observation.cloud.network?.tags[Tag.highWaterPrefix + "nodes"] = "2"
        for index in world.observation.cloud.machines.indices where world.observation.cloud.machines[index].name == second.name {
            world.observation.cloud.machines[index].tags[Tag.podCIDR] = witness == "tag" ? "\(second.podCIDR)" : nil
        }
        if witness == "tag" { world.observation.cloud.routes["\(second.podCIDR)"] = nil }
        let design = try #require(try world.plan().newMachines.first)
        #expect(design.name == "demo-nodes-a-3" && design.podCIDR != second.podCIDR)
    }

    @Test func routeToAnotherRunningMachineIsNeverReplaced() throws {
        var world = World(Fixtures.cluster(workers: 2))
        try world.converge()
        let range = try #require(world.state.machines["demo-nodes-a-1"]?.podCIDR)
        world.observation.cloud.routes["\(range)"] = "demo-nodes-a-2"
        let error = try #require(throws: SlipwayError.self) { try world.plan() }
        #expect(error.code == .refused && error.cause.contains("demo-nodes-a-2"), "\(error)")
        // A route to a deleted machine may be replaced.
        world.observation.cloud.routes["\(range)"] = "demo-nodes-a-9"
        #expect(try world.plan().steps.contains { $0.id == "route/demo-nodes-a-1#set-route" })
    }
}
