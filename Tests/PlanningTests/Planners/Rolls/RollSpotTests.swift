import ClusterModel
import TestSupport
import Testing

@testable import Planning

/// Tests pools of spot instances.
@Suite struct RollSpotTests {
    private func pool(_ workers: Int, spot: Bool, strategy: UpdateStrategy = .replace) throws -> ModelCluster {
        var cluster = Fixtures.cluster(workers: workers)
        cluster.spec.pools[0].spot = spot
        cluster.spec.pools[0].update.strategy = strategy
        var model = ModelCluster(cluster)
        try model.converge()
        return model
    }

    private func desiredMachines(_ plan: Plan) -> [DesiredMachine] {
        plan.steps.compactMap { step in if case .cloud(.createMachine(let definition)) = step.action { definition } else { nil } }
    }

    @Test func onlyMachinesOfASpotPoolAreSpot() throws {
        let model = try pool(2, spot: true)
        #expect(model.state.machines.values.filter { $0.market == .spot }.map(\.name).sorted() == ["demo-nodes-a-1", "demo-nodes-a-2"])
        #expect(try model.plan().isEmpty)
    }

    @Test(arguments: [true, false], [UpdateStrategy.replace, .inPlace])
    func togglingSpotReplacesMachines(becomes: Bool, strategy: UpdateStrategy) throws {
        var model = try pool(2, spot: !becomes)
        model.desired.spec.pools[0].spot = becomes
        model.desired.spec.pools[0].update.strategy = strategy
        // A new instance type alone could be applied in place.
        model.desired.spec.pools[0].instanceType = strategy == .inPlace ? "local.medium" : "local.small"
        let update = try model.plan()
        #expect(update.isEmpty && update.warnings.first?.contains("slipway rolling-update cluster demo") == true)
        let plan = try Planner.roll(model.input, .differing)
        #expect(desiredMachines(plan).map(\.replaces) == ["demo-nodes-a-1", "demo-nodes-a-2"])
        #expect(desiredMachines(plan).allSatisfy { $0.market == (becomes ? .spot : nil) })
        #expect(!plan.steps.contains { $0.action.name == .stopMachine })
        if strategy == .replace {
            let reason = plan.steps.first { $0.action.name == .cordonNode }?.reason
            #expect(reason == Reason("spot", old: "\(!becomes)", new: "\(becomes)"))
        }
    }

    @Test func updateReplacesAReclaimedMachine() throws {
        var model = try pool(2, spot: true)
        let index = try #require(model.observation.cloud.machines.firstIndex { $0.role == .worker })
        model.observation.cloud.machines[index].status = .terminated
        let gone = model.observation.cloud.machines[index].name
        model.observation.hosts[gone] = nil
        let plan = try model.plan()
        #expect(desiredMachines(plan).map(\.replaces) == [gone] && desiredMachines(plan).map(\.market) == [.spot])
    }

    @Test func nodeWithSpotNoticeStaysCordonedAndPassesOnNoLabels() throws {
        var model = try pool(2, spot: true)
        let name = "demo-nodes-a-1"
        let index = try #require(model.observation.cluster.nodes.firstIndex { $0.name == name })
        model.observation.cluster.nodes[index].unschedulable = true
        model.observation.cluster.nodes[index].labels[DesiredNode.excludeFromLoadBalancersLabel] = DesiredNode.spotNoticeValue
        #expect(try model.plan().isEmpty)
        #expect(model.input.customMetadata(on: name) == nil)
    }

    @Test func clusterWithSpotInstancesCannotBeStopped() throws {
        let model = try pool(2, spot: true)
        let refused = #expect(throws: SlipwayError.self) { try Planner.stop(model.state, observation: model.observation) }
        #expect(refused?.code == .refused)
        #expect(refused?.cause == "demo-nodes-a-1 and 1 more are spot instances, which cannot be stopped")
        let one = try pool(1, spot: true)
        let alone = #expect(throws: SlipwayError.self) { try Planner.stop(one.state, observation: one.observation) }
        #expect(alone?.cause == "demo-nodes-a-1 is a spot instance, which cannot be stopped")
        #expect(try !Planner.stop(pool(1, spot: false).state, observation: pool(1, spot: false).observation).isEmpty)
    }

    @Test func rebuiltStateKeepsSpotMarket() throws {
        var model = try pool(1, spot: true)
        for index in model.observation.cloud.machines.indices {
            let name = model.observation.cloud.machines[index].name
            let entry = try #require(model.state.machines[name])
            model.observation.cloud.machines[index].tags = [Tag.pool: entry.pool, Tag.podCIDR: "\(entry.podCIDR)"]
        }
        let rebuilt = try StateRebuild(
            model.state.identity, lineage: "other", serial: 9, desired: model.desired, cloud: model.observation.cloud)
        #expect(rebuilt.state.machines.mapValues(\.market) == model.state.machines.mapValues(\.market))
    }
}
