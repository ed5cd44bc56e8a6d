import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Planning

/// Tests clusters whose pools list their hosts. A host is identified by the last octet of its address.
@Suite struct HostsTests {
    private func host(_ number: Int, zone: String? = nil) -> HostSpec {
        HostSpec(address: Fixtures.address("192.0.2.\(number)"), zone: zone)
    }

    private func pool(_ name: String, _ hosts: [HostSpec], count: Int? = nil) -> PoolSpec {
        let zones = Set(hosts.map(\.zoneName)).sorted()
        var pool = PoolSpec(name: name, zones: zones, count: count ?? hosts.count, instanceType: "host")
        pool.hosts = hosts
        return pool
    }

    private func cluster(controlPlane: [HostSpec]? = nil, _ pools: [PoolSpec]) -> Cluster {
        let hosts = controlPlane ?? [host(1)]
        var cluster = Fixtures.cluster()
        cluster.spec.cloud = CloudSpec(provider: .hosts, hosts: HostsCloudSpec())
        cluster.spec.controlPlane = ControlPlaneSpec(count: hosts.count, zones: Set(hosts.map(\.zoneName)).sorted(), instanceType: "host")
        cluster.spec.controlPlane.hosts = hosts
        cluster.spec.pools = pools
        return cluster
    }

    /// Returns a converged cluster with workers on hosts 11 and 12.
    private func converged(controlPlane: [HostSpec]? = nil) throws -> ModelCluster {
        var model = ModelCluster(cluster(controlPlane: controlPlane, [pool("nodes", [host(11), host(12)])]))
        try model.converge()
        return model
    }

    @Test(arguments: [("/srv/mirror", true), ("https://mirror.example", false)])
    func `A new control plane gets its uploads before the workers`(source: String, waits: Bool) throws {
        var desired = cluster([pool("nodes", [host(11)])])
        desired.spec.assets.source = source
        let installs = try ModelCluster(desired).plan().steps.filter { $0.id.hasSuffix("#install-binaries") }
        let controlPlane = try #require(installs.first { $0.id.contains("control-plane") })
        let worker = try #require(installs.first { $0.id.contains("nodes") })
        #expect(worker.after.contains(controlPlane.id) == waits)
    }

    private func claimedHosts(_ model: ModelCluster, by pool: String) -> [Int] {
        let machines = model.state.machines.values.filter { $0.definition.pool == pool }.sorted {
            $0.definition.ordinal < $1.definition.ordinal
        }
        return machines.compactMap { $0.definition.host }.map { Int($0.address.rawValue & 255) }
    }

    private func machine(on number: Int, _ model: ModelCluster) throws -> DesiredMachine {
        let address = host(number).address
        let found = model.state.machines.values.first { $0.definition.host?.address == address }
        return try #require(found).definition
    }

    private func step(_ action: Action.Name, _ name: String? = nil, in plan: Plan) throws -> Step {
        let found = plan.steps.first { $0.action.name == action && (name == nil || $0.address.name == name) }
        return try #require(found, "no step \(action)")
    }

    /// Returns the IDs of all steps that `step` transitively depends on.
    private func ancestors(of step: Step, in plan: Plan) -> Set<String> {
        var all: Set<String> = []
        var open = step.after
        while let id = open.popLast() {
            if all.insert(id).inserted { open += plan.steps.first { $0.id == id }?.after ?? [] }
        }
        return all
    }

    private func makeUnreachable(_ name: String, in model: inout ModelCluster) {
        for index in model.observation.cloud.machines.indices where model.observation.cloud.machines[index].name == name {
            model.observation.cloud.machines[index].isSilent = true
        }
        model.observation.hosts[name] = .unreachable(reason: "timed out")
        model.node(name) { $0.conditions = [.init(type: "Ready", status: "Unknown")] }
    }

    @Test func hostsAreClaimedInOrderAndSparesStayFree() throws {
        var model = ModelCluster(cluster([pool("nodes", [host(13), host(11), host(12)], count: 2)]))
        try model.converge()
        #expect(claimedHosts(model, by: "nodes") == [13, 11])
        model.desired = cluster([pool("nodes", [host(12), host(13), host(11)], count: 2)])
        let next = try model.plan()
        #expect(next.steps.isEmpty, "a new order moves no machine")
    }

    @Test func keeperUpdatesPeersAfterAnInterruptedClaim() throws {
        var nodes = pool("nodes", [host(11), host(12)], count: 1)
        nodes.minimum = 1
        nodes.maximum = 2
        var model = ModelCluster(cluster([nodes]))
        try model.converge()
        var growth = KeeperRepair(kind: .grow, pool: "nodes", machines: [], size: 2)
        let claim = try step(.createMachine, in: try Planner.keep(model.input, repair: growth))
        model.perform(claim)
        model.observation.cloud.network?.parts = [HostsCloudSpec.peersPart: "behind on 192.0.2.11"]
        growth.made = [claim.address.name]
        let rest = try Planner.keep(model.input, repair: growth)
        let network = try step(.ensureNetwork, in: rest)
        let admit = try step(.admitNode, claim.address.name, in: rest)
        #expect(ancestors(of: admit, in: rest).contains(network.id))
    }

    @Test func brokenUnitIsNotBlamedOnTheTableOfPeers() throws {
        var model = ModelCluster(cluster([pool("nodes", [host(11)])]))
        try model.converge()
        model.observation.cloud.network?.parts = [HostsCloudSpec.peersPart: "broken on 192.0.2.1 (a.service is stopped)"]
        let report = Validation.report(
            desired: model.desired, state: model.state, observation: model.observation, content: ModelCluster.content, now: model.now)
        #expect(report.conditions[0].problems.map(\.cause) == ["the hosts' network setup is broken on 192.0.2.1 (a.service is stopped)"])
    }

    @Test func failedDrainDoesNotGrowAnAutoscaledPool() throws {
        var nodes = pool("nodes", [host(11), host(12), host(13)], count: 1)
        nodes.minimum = 1
        nodes.maximum = 2
        var model = ModelCluster(cluster([nodes]))
        try model.converge()
        let old = try machine(on: 11, model).name
        nodes.hosts = [host(12), host(13)]
        model.desired = cluster([nodes])
        let first = try model.plan()
        for done in first.steps where !done.address.name.hasPrefix(old) { model.perform(done) }
        #expect(claimedHosts(model, by: "nodes") == [11, 12])
        try model.converge()
        #expect(claimedHosts(model, by: "nodes") == [12])
    }

    @Test func onlyANewNetworkHasASummary() throws {
        var model = ModelCluster(cluster([pool("nodes", [host(11)])]))
        #expect(try model.plan().networkSummary == "a tunnel between the hosts, on UDP port 8472")
        try model.converge()
        model.observation.cloud.network?.isUp = false
        #expect(try model.plan().networkSummary == nil)
    }

    @Test func removedHostIsDrainedAfterTheSpareJoins() throws {
        var model = try converged()
        let old = try machine(on: 11, model).name
        model.desired = cluster([pool("nodes", [host(12), host(13)])])
        let plan = try model.plan()
        let new = try step(.createMachine, in: plan).address.name
        let admit = try step(.admitNode, new, in: plan)
        let before = ancestors(of: try step(.drainNode, old, in: plan), in: plan)
        _ = try step(.deleteMachine, old, in: plan)
        #expect(before.contains(admit.id))
        #expect(plan.givesHostsBack == true)
        try model.converge()
        #expect(claimedHosts(model, by: "nodes") == [12, 13])
    }

    @Test(arguments: [("nodes", "b"), ("batch", "a")]) func movedHostLeavesBeforeItRejoins(name: String, zone: String) throws {
        var model = try converged()
        let old = try machine(on: 12, model).name
        let moved = host(12, zone: zone)
        model.desired = cluster(name == "nodes" ? [pool(name, [host(11), moved])] : [pool("nodes", [host(11)]), pool(name, [moved])])
        let plan = try model.plan()
        let claims = plan.steps.filter { $0.action.name == .createMachine }
        _ = try step(.deleteMachine, old, in: plan)
        #expect(claims.isEmpty)
        #expect(plan.isDeferred)
        try model.converge()
        let new = try machine(on: 12, model)
        #expect(new.pool == name)
        #expect(new.zone == zone)
    }

    @Test(arguments: [1, 3]) func controlPlaneHostLeavesAfterItsSuccessorJoins(count: Int) throws {
        var model = try converged(controlPlane: (1...count).map { host($0) })
        let old = try machine(on: 1, model).name
        let numbers = Array(2...(count + 1))
        model.desired = cluster(controlPlane: numbers.map { host($0) }, model.desired.spec.pools)
        let plan = try model.plan()
        let join = try step(.joinEtcd, in: plan)
        let before = ancestors(of: try step(.leaveEtcd, old, in: plan), in: plan)
        #expect(before.contains(join.id))
        try model.converge()
        #expect(claimedHosts(model, by: MachineRole.controlPlanePool) == numbers)
        #expect(model.etcdMembers.count == count)
    }

    @Test func movingTheOnlyControlPlaneHostIsRefused() throws {
        var model = try converged()
        model.desired = cluster(controlPlane: [host(1, zone: "b")], model.desired.spec.pools)
        let error = #expect(throws: SlipwayError.self) { try model.plan() }
        #expect(error?.code == .refused)
        #expect(error?.cause.contains("only control plane node") == true)
    }

    @Test func unreachableWorkerIsLeftAloneWithAWarning() throws {
        var model = try converged()
        let name = try machine(on: 12, model).name
        makeUnreachable(name, in: &model)
        let plan = try model.plan()
        let warnings = plan.warnings.filter { $0.contains(name) && $0.contains("192.0.2.12") }
        #expect(plan.steps.map(\.id) == [])
        #expect(warnings.count == 1)
        #expect(plan.needsRoll == nil)
    }

    @Test func returningHostIsCleanedBeforeItIsClaimedAgain() throws {
        var model = try converged()
        let whole = model.desired
        let old = try machine(on: 12, model)
        let records = model.observation.cloud.machines.filter { $0.name == old.name }
        var record = try #require(records.first)
        record.tags[ClusterModel.Tag.podCIDR] = "\(old.podCIDR)"
        model.desired = cluster([pool("nodes", [host(11)])])
        try model.converge()
        model.observation.cloud.machines.append(record)
        model.desired = whole
        let plan = try model.plan()
        let clean = try step(.deleteMachine, old.name, in: plan)
        let before = ancestors(of: try step(.createMachine, in: plan), in: plan)
        #expect(before.contains(clean.id))
    }

    @Test func rollWithASpareKeepsFullCapacity() throws {
        var model = try rolling()
        var parts: [Bool] = []
        repeat {
            let plan = try Planner.roll(model.input, .all)
            let admit = try step(.admitNode, try step(.createMachine, in: plan).address.name, in: plan)
            #expect(ancestors(of: try step(.drainNode, in: plan), in: plan).contains(admit.id))
            for step in plan.steps { model.perform(step) }
            parts.append(plan.isDeferred)
        } while parts.last == true && parts.count < 3
        #expect(parts == [true, false])
        #expect(claimedHosts(model, by: "nodes") == [13, 11])
    }

    /// Returns a cluster at the start of a roll of all workers, with host 13 as a spare.
    private func rolling() throws -> ModelCluster {
        var model = ModelCluster(cluster([pool("nodes", [host(11), host(12), host(13)], count: 2)]))
        try model.converge()
        model.state.rolling = ["nodes": 2]
        return model
    }

    @Test func canaryOnASpareIsValidatedBeforeAnyDrain() throws {
        let plan = try Planner.roll(rolling().input, .all)
        let validate = try step(.validateNode, try step(.createMachine, in: plan).address.name, in: plan)
        let before = ancestors(of: try step(.drainNode, in: plan), in: plan)
        #expect(before.contains(validate.id))
        #expect(plan.warnings == ["this is the first part: the rest is planned once it is done"])
    }

    @Test func resumedRollDoesNotReleaseAnUnreachableWorker() throws {
        var model = try rolling()
        let (old, silent) = (try machine(on: 11, model).name, try machine(on: 12, model).name)
        let first = try Planner.roll(model.input, .all)
        let new = try step(.createMachine, in: first).address.name
        for step in first.steps where step.address.name.hasPrefix(new) { model.perform(step) }
        makeUnreachable(silent, in: &model)
        let plan = try Planner.roll(model.input, .all)
        let going: [String] = plan.steps.filter { $0.action.name == .deleteMachine }.map(\.address.name)
        #expect(going == [old])
    }

    @Test func movedHostsLeaveOneAtATime() throws {
        var model = try converged()
        model.desired = cluster([pool("renamed", [host(11), host(12)])])
        #expect(try model.plan().steps.count { $0.action.name == .deleteMachine } == 1)
        try model.converge()
        #expect(claimedHosts(model, by: "renamed") == [11, 12])
    }

    @Test func cordonOfAMovedHostDoesNotWaitForItsSuccessor() throws {
        var model = try converged()
        model.desired = cluster([pool("nodes", [host(11), host(12, zone: "b")])])
        #expect(try step(.cordonNode, in: model.plan()).guards == [.poolAvailable(pool: "nodes", least: 1)])
    }

    @Test func rollProceedsDespiteAnUnreachableWorker() throws {
        var model = ModelCluster(cluster([pool("nodes", [host(11), host(12), host(13)])]))
        try model.converge()
        makeUnreachable(try machine(on: 13, model).name, in: &model)
        let cordon = try step(.cordonNode, try machine(on: 11, model).name, in: Planner.roll(model.input, .all))
        #expect(cordon.guards == [.poolAvailable(pool: "nodes", least: 1)])
    }

    @Test func partlyReleasedControlPlaneHostHasNoServicesToStop() throws {
        var model = try converged(controlPlane: [host(1), host(2), host(3)])
        let old = try machine(on: 1, model).name
        model.desired = cluster(controlPlane: [host(2), host(3), host(4)], model.desired.spec.pools)
        for step in try model.plan().steps where step.action.name != .deleteMachine { model.perform(step) }
        model.observation.hosts[old] = .reached(HostFacts(specDigest: nil, services: [:]))
        let plan = try model.plan()
        _ = try step(.deleteMachine, old, in: plan)
        #expect(!plan.steps.contains { $0.action.name == .stopServices })
    }

    @Test func repairDoesNotRejoinAHostRemovedFromTheSpec() throws {
        var model = try converged(controlPlane: [host(1), host(2), host(3)])
        model.desired = cluster(controlPlane: [host(2), host(3), host(4)], model.desired.spec.pools)
        for step in try model.plan().steps where step.action.name != .deleteMachine { model.perform(step) }
        let plan = try Planner.repair(model.input)
        #expect(plan.steps.map(\.id) == [])
    }

    /// The older copy doesn't list the host that was added later, so no observation would find it.
    @Test func staleStoreIsDetectedByHighWaterTag() throws {
        var model = try converged()
        model.observation.cloud.network?.tags[ClusterModel.Tag.highWaterPrefix + "nodes"] = "2"
        try RollbackGuard.check(model.state, secrets: nil, seen: model.observation)
        model.observation.cloud.network?.tags[ClusterModel.Tag.highWaterPrefix + "nodes"] = "3"
        let error = #expect(throws: SlipwayError.self) { try RollbackGuard.check(model.state, secrets: nil, seen: model.observation) }
        #expect(error?.code == .refused)
    }

    @Test func stopSkipsAnUnreachableWorker() throws {
        var model = try converged()
        let name = try machine(on: 12, model).name
        makeUnreachable(name, in: &model)
        let plan = try Planner.stop(model.state, observation: model.observation)
        let stopped = plan.steps.filter { $0.action.name == .stopMachine }.map(\.address.name)
        #expect(stopped.count == 2)
        #expect(!stopped.contains(name))
        #expect(plan.warnings == ["\(name) does not answer: its services are not stopped"])
    }
}
