import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Planning

/// The network's tags outlive the state, so the planner must never ignore or misread them.
@Suite struct NetworkTagsTests {
    @Test(arguments: [(Tag.etcdMark, "sealed demo-0011aabb"), (Tag.etcdMark, ""), (Tag.highWaterPrefix + "nodes", "two")])
    func unrecognizedTagValueIsRefused(_ key: String, _ value: String) throws {
        var model = ModelCluster()
        try model.converge()
        // Simulate a lost state, where only the tag shows that etcd was bootstrapped.
        model.state.etcd = .none
        model.observation.cloud.network?.tags[key] = value
        func refuse(_ plan: () throws -> Void) throws {
            let error = try #require(throws: SlipwayError.self) { try plan() }
            #expect(error.code == .refused && error.cause.contains(key) && error.cause.contains("'\(value)'"), "\(error)")
        }
        try refuse { _ = try model.plan() }
        try refuse { _ = try Planner.repair(model.input) }
        try refuse { _ = try Planner.roll(model.input, .all) }
        try refuse {
            _ = try StateRebuild(
                model.state.identity, lineage: "new", serial: 9, desired: model.desired,
                cloud: CloudObservation(network: model.observation.cloud.network))
        }
    }

    /// The state is an older copy, which is missing a running machine that has a pod range.
    @Test(arguments: ["route", "tag"]) func podRangeOfAnUnrecordedMachineIsNotReused(_ witness: String) throws {
        var model = ModelCluster()
        try model.converge()
        let old = model.state
        model.desired = Fixtures.cluster(workers: 2)
        try model.converge()
        let second = try #require(model.state.machines["demo-nodes-a-2"])
        model.state = old
        model.observation.cloud.network?.tags[Tag.highWaterPrefix + "nodes"] = "2"
        for index in model.observation.cloud.machines.indices where model.observation.cloud.machines[index].name == second.name {
            model.observation.cloud.machines[index].tags[Tag.podCIDR] = witness == "tag" ? "\(second.podCIDR)" : nil
        }
        if witness == "tag" { model.observation.cloud.routes["\(second.podCIDR)"] = nil }
        let definition = try #require(try model.plan().newMachines.first)
        #expect(definition.name == "demo-nodes-a-3" && definition.podCIDR != second.podCIDR)
    }

    @Test func routeToAnotherRunningMachineIsNeverReplaced() throws {
        var model = ModelCluster(Fixtures.cluster(workers: 2))
        try model.converge()
        let range = try #require(model.state.machines["demo-nodes-a-1"]?.podCIDR)
        model.observation.cloud.routes["\(range)"] = "demo-nodes-a-2"
        let error = try #require(throws: SlipwayError.self) { try model.plan() }
        #expect(error.code == .refused && error.cause.contains("demo-nodes-a-2"), "\(error)")
        // A route to a deleted machine may be replaced.
        model.observation.cloud.routes["\(range)"] = "demo-nodes-a-9"
        #expect(try model.plan().steps.contains { $0.id == "route/demo-nodes-a-1#set-route" })
    }
}
