import ClusterModel
import Foundation
import Planning
import SimulatedCloud
import StateStore
import Synchronization
import TestSupport
import TestTiers
import Testing

@testable import Operations

/// The keeper's loop, run one round at a time, with the test acting as cluster-autoscaler.
@Suite(.tier(.sampled)) struct ScalingTests {
    private static func spec() -> Cluster {
        var cluster = Fixtures.cluster(workers: 1)
        cluster.spec.pools[0].minimum = 1
        cluster.spec.pools[0].maximum = 4
        return cluster
    }

    /// Two workers, one more than `min`.
    private static let created = CreatedCluster(Fixtures.cluster(workers: 2), then: { _ = try await $0.update(ScalingTests.spec()) })

    /// Returns the host whose address ends in `number`.
    private static func host(_ number: Int) -> HostSpec { HostSpec(address: Fixtures.address("192.0.2.\(number)"), zone: "local-a") }

    private static func listingHosts(_ spec: Cluster) -> Cluster {
        var cluster = spec
        cluster.spec.cloud.provider = .simulatedHosts
        cluster.spec.controlPlane.hosts = [host(1)]
        cluster.spec.pools[0].hosts = (11...14).map { host($0) }
        return cluster
    }

    /// Two workers on hosts 11 and 12, with 13 and 14 as spares.
    private static let hosts = CreatedCluster(
        listingHosts(Fixtures.cluster(workers: 2)), provider: .simulatedHosts,
        then: { _ = try await $0.update(ScalingTests.listingHosts(ScalingTests.spec())) })

    private static func cluster(onHosts: Bool) -> CreatedCluster { onHosts ? hosts : created }

    /// Returns the workers' host numbers, oldest worker first.
    private func workerHosts(_ harness: Harness) async throws -> [Int] {
        let desiredMachines: [DesiredMachine] = try await harness.state().machines.values.map(\.definition)
        let workers = desiredMachines.filter { $0.role == .worker }.sorted { $0.ordinal < $1.ordinal }
        return workers.compactMap(\.host).map { Int($0.address.rawValue & 255) }
    }

    private func withKeeper(onHosts: Bool = false, _ body: (Harness, KeptCluster) async throws -> Void) async throws {
        try await Self.cluster(onHosts: onHosts).copy { harness in
            let keeper = harness.keeper()
            try await harness.runRound(keeper, after: 3600)
            try await body(harness, keeper)
        }
    }

    private func ordinals(_ harness: Harness) async throws -> [Int] {
        try await harness.state().machines.values.filter { $0.definition.role == .worker }.map { $0.definition.ordinal }.sorted()
    }

    private func ids(_ keeper: KeptCluster) throws -> [String] { try keeper.scaler.pool("nodes").instances.map(\.id) }

    private func failed(_ keeper: KeptCluster) throws -> [String] {
        try keeper.scaler.pool("nodes").instances.filter { if case .failed = $0.status { true } else { false } }.map(\.id)
    }

    @Test func poolGrowsImmediatelyAndUpdateKeepsSize() async throws {
        try await withKeeper { harness, keeper in
            let bell = keeper.scaler.newWakeSignal()
            try keeper.scaler.requestChange("nodes") { try $0.grow(by: 2) }
            #expect(try keeper.scaler.pool("nodes").size == 4)
            #expect(bell.isRequested)
            try await expectError(.refused) { try keeper.scaler.requestChange("nodes") { try $0.grow(by: 1) } }
            #expect(try await harness.runRound(keeper, after: 0) == .watching, "\(keeper.status.detail)")
            #expect(try await ordinals(harness) == [1, 2, 3, 4])
            let statuses: [ScaledPool.Status] = try keeper.scaler.pool("nodes").instances.map(\.status)
            #expect(statuses == [.running, .running, .running, .running])
            #expect(try await harness.validate() == [:])
            #expect(try await harness.update(Self.spec()).plan.isEmpty)
            #expect(try keeper.scaler.template(of: "nodes").allocatable["memory"] == "1664Mi")
        }
    }

    /// On Hetzner the keeper reuses its observations, and these must not hide a change of size.
    @Test func poolGrowsOnACloudThatLimitsRequests() async throws {
        var spec = Self.spec()
        spec.spec.cloud = CloudSpec(provider: .hetzner, hetzner: HetznerCloudSpec())
        try await CreatedCluster(spec, provider: .hetzner).copy { harness in
            let keeper = harness.keeper()
            try await harness.runRound(keeper, after: 3600)
            try keeper.scaler.requestChange("nodes") { try $0.grow(by: 1) }
            #expect(try await harness.runRound(keeper, after: 0) == .watching, "\(keeper.status.detail)")
            #expect(try await ordinals(harness) == [1, 2])
            #expect(try keeper.scaler.pool("nodes").instances.map(\.status) == [.running, .running])
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func updateAfterFailedRollKeepsSize() async throws {
        try await Self.created.copy { harness in
            var spec = Self.spec()
            spec.spec.pools[0].instanceType = "local.medium"
            harness.simulator.fail { what, isAfter in
                isAfter && what == "createMachine demo-nodes-a-3" ? SlipwayError(.failed, doing: what, cause: "no answer") : nil
            }
            _ = try? await RollCluster(harness.context)("demo", spec: spec, yes: true) { _ in }
            harness.simulator.fail(nil)
            for _ in 1...2 { _ = try await harness.update() }
            #expect(try await ordinals(harness) == [2, 3])
        }
    }

    @Test func rollInterruptedBeforeReplacementKeepsSize() async throws {
        try await Self.created.copy { harness in
            var spec = Self.spec()
            spec.spec.pools[0].update = UpdateSpec(maxSurge: .count(0), maxUnavailable: .count(1))
            let interrupt = Interrupt()
            var context = harness.context
            context.interrupt = interrupt
            harness.simulator.fail { what, isAfter in
                if isAfter, what == "deleteMachine demo-nodes-a-1" { interrupt.request() }
                return nil
            }
            let options = RollCluster.Options(selection: .machine(Harness.worker))
            _ = try? await RollCluster(context)("demo", spec: spec, options: options, yes: true) { _ in }
            #expect(harness.simulator.with { $0.machines.count } == 2)
            _ = try await harness.update()
            #expect(try await ordinals(harness) == [2, 3])
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func soldOutZoneDoesNotShrinkPool() async throws {
        try await Self.created.copy { harness in
            var spec = Self.spec()
            spec.spec.pools[0].zones = ["local-a", "local-b"]
            spec.spec.pools[0].spot = true
            spec.spec.pools[0].update = UpdateSpec(maxSurge: .count(0), maxUnavailable: .count(1))
            harness.simulator.sellOut(["local.small"], in: "local-a")
            _ = try await RollCluster(harness.context)("demo", spec: spec, yes: true) { _ in }
            #expect(try await ordinals(harness).count == 2)
        }
    }

    @Test func replacementInAnotherZoneDoesNotGrowPool() async throws {
        try await Self.created.copy { harness in
            var spec = Self.spec()
            spec.spec.pools[0].zones = ["local-a", "local-b"]
            harness.simulator.with { $0.machines[Harness.worker] = nil }
            let new: [DesiredMachine] = try await harness.update(spec, yes: false).plan.newMachines
            #expect(new.count == 1 && new.first?.zone == "local-b" && new.first?.replaces == Harness.worker)
        }
    }

    @Test func clusterSummaryShowsActualPoolSize() async throws {
        try await Self.created.copy { harness in
            let summary = try await Inspect(harness.context).cluster("demo")
            #expect(summary.workers == 2)
        }
    }

    @Test func hourlyLimitIsBasedOnPoolMaximum() async throws {
        try await withKeeper { harness, keeper in
            for ordinal in 1...3 {
                harness.simulator.with { $0.machines["demo-nodes-a-\(ordinal)"] = nil }
                try await harness.runRound(keeper, times: 2)
            }
            #expect(try await ordinals(harness) == [4, 5])
        }
    }

    /// An update would remove the youngest machine instead.
    @Test func namedMachineIsRemovedButNotBelowMinimum() async throws {
        try await withKeeper { harness, keeper in
            let all = try ids(keeper)
            try await expectError(.refused) { try keeper.scaler.requestChange("nodes") { try $0.remove(all) } }
            try await expectError(.refused) { try keeper.scaler.requestChange("nodes") { try $0.remove(["local:///other"]) } }
            for _ in 1...2 { try keeper.scaler.requestChange("nodes") { try $0.remove([all[0]]) } }
            #expect(try keeper.scaler.pool("nodes").size == 1)
            #expect(try await harness.runRound(keeper) == .watching, "\(keeper.status.detail)")
            #expect(try await ordinals(harness) == [2])
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func rollAndRepairKeepSize() async throws {
        try await withKeeper { harness, keeper in
            harness.simulator.with { $0.machines[Harness.worker] = nil }
            #expect(try await harness.runRound(keeper, times: 2) == .watching, "\(keeper.status.detail)")
            _ = try await RollCluster(harness.context)(
                "demo", options: RollCluster.Options(selection: .machine("demo-nodes-a-2")), yes: true
            ) { _ in }
            #expect(try await ordinals(harness) == [3, 4])
        }
    }

    @Test func failedLaunchIsReportedAndCancelled() async throws {
        try await withKeeper { harness, keeper in
            harness.simulator.fail { what, isAfter in
                !isAfter && what == "createMachine demo-nodes-a-3" ? SlipwayError(.failed, doing: what, cause: "no room") : nil
            }
            try keeper.scaler.requestChange("nodes") { try $0.grow(by: 1) }
            #expect(try await harness.runRound(keeper) == .waiting)
            let lost = try failed(keeper)
            try #require(lost.count == 1)
            try keeper.scaler.requestChange("nodes") { try $0.remove(lost) }
            #expect(try await harness.runRound(keeper, after: 0) == .watching, "\(keeper.status.detail)")
            #expect(try await ordinals(harness) == [1, 2])
            #expect(try keeper.scaler.pool("nodes").size == 2)
        }
    }

    @Test func failedReplacementIsReportedAndRetried() async throws {
        try await withKeeper { harness, keeper in
            harness.simulator.with { $0.machines[Harness.worker] = nil }
            harness.simulator.fail { what, isAfter in
                !isAfter && what == "createMachine demo-nodes-a-3" ? SlipwayError(.failed, doing: what, cause: "no room") : nil
            }
            #expect(try await harness.runRound(keeper, times: 2) == .waiting)
            let lost = try failed(keeper)
            try #require(lost.count == 1)
            try keeper.scaler.requestChange("nodes") { try $0.remove(lost) }
            #expect(try keeper.scaler.pool("nodes").size == 1)
            #expect(try ids(keeper).count == 1)
            // The autoscaler learns at once that it has to try another pool.
            try keeper.scaler.requestChange("nodes") { try $0.grow(by: 1) }
            let requested = try failed(keeper)
            try #require(requested.count == 1)
            try keeper.scaler.requestChange("nodes") { try $0.remove(requested) }
            harness.simulator.fail(nil)
            #expect(try await harness.runRound(keeper, after: 60) == .watching, "\(keeper.status.detail)")
            #expect(try await ordinals(harness) == [2, 3])
            #expect(try keeper.scaler.pool("nodes").size == 2)
        }
    }

    @Test(arguments: [false, true]) func nextKeeperReportsFailureBeforeRetrying(grows: Bool) async throws {
        try await withKeeper { harness, keeper in
            harness.simulator.fail { what, isAfter in
                !isAfter && what == "createMachine demo-nodes-a-3" ? SlipwayError(.failed, doing: what, cause: "no room") : nil
            }
            if grows {
                try keeper.scaler.requestChange("nodes") { try $0.grow(by: 1) }
            } else {
                harness.simulator.with { $0.machines[Harness.worker] = nil }
            }
            try await harness.runRound(keeper, times: 2)
            var farewell: KeeperStatus = keeper.status
            farewell.phase = .ended
            try await KeeperFiles("demo", in: harness.store).save(farewell)
            harness.simulator.fail(nil)
            let next = harness.keeper()
            #expect(try await harness.runRound(next, after: 0) == .waiting, "\(next.status.detail)")
            let lost = try failed(next)
            try #require(lost.count == 1)
            try next.scaler.requestChange("nodes") { try $0.remove(lost) }
            #expect(try await harness.runRound(next, after: 60) == .watching, "\(next.status.detail)")
            let wanted: [Int] = grows ? [1, 2] : [2, 3]
            #expect(try await ordinals(harness) == wanted)
        }
    }

    @Test func pauseAndUnappliedSpecBlockScaling() async throws {
        try await withKeeper { harness, keeper in
            try keeper.scaler.checkKeeperIsActive()
            try keeper.scaler.requestChange("nodes") { try $0.grow(by: 1) }
            _ = try await PauseKeeper(harness.context)("demo", for: Seconds(100))
            #expect(try await harness.runRound(keeper) == .paused)
            try await expectError(.tryAgain) { try keeper.scaler.checkKeeperIsActive() }
            var spec = Self.spec()
            spec.spec.pools[0].labels = ["tier": "web"]
            _ = try await ReplaceSpec(harness.context)(spec)
            #expect(try await harness.runRound(keeper, after: 100) == .needsPerson)
            let lost = try failed(keeper)
            #expect(lost.count == 1 && harness.simulator.changes.all.isEmpty)
            try keeper.scaler.requestChange("nodes") { try $0.remove(lost) }
            #expect(try await harness.runRound(keeper) == .needsPerson, "the spec is reported without a request, too")
            _ = try await harness.update()
            #expect(try await harness.runRound(keeper) == .watching)
        }
    }

    @Test func roundDoesNotFailRequestThatArrivedDuringIt() async throws {
        try await withKeeper { _, keeper in
            try keeper.scaler.requestChange("nodes") { try $0.grow(by: 1) }
            keeper.scaler.track(obstacles: { _ in PoolObstacles(growth: "held") })
            let early: [String] = try failed(keeper)
            keeper.scaler.beginRound()
            keeper.scaler.track(obstacles: { _ in PoolObstacles(growth: "held") })
            let late: [String] = try failed(keeper)
            #expect(early.isEmpty && late.count == 1)
        }
    }

    /// Requests a removal as the autoscaler does, after it has tainted and cordoned the nodes.
    private func requestRemoval(of ordinals: [Int], _ harness: Harness, _ keeper: KeptCluster) async throws {
        let (state, time) = (try await harness.state(), Int(harness.clock.now.timeIntervalSince1970))
        let names: [String] = ordinals.map { "demo-nodes-a-\($0)" }
        for name in names {
            try await harness.changeNode(name) { node in
                node.taints.append(Taint(key: "ToBeDeletedByClusterAutoscaler", value: "\(time)", effect: .noSchedule))
                node.unschedulable = true
            }
        }
        let ids: [String] = names.compactMap { state.machines[$0]?.providerID }
        try keeper.scaler.requestChange("nodes") { try $0.remove(ids) }
    }

    private func takesPods(_ harness: Harness) -> Bool { harness.node(Harness.worker).map { $0.takesPods && $0.taints.isEmpty } == true }

    @Test(arguments: [true, false]) func refusedRemovalIsGivenUpForThatMachineOnly(hasVolume: Bool) async throws {
        try await withKeeper { harness, keeper in
            harness.simulator.network(try await harness.uid) { network in
                if hasVolume {
                    network.boundVolumes = [BoundVolume(namespace: "default", claim: "data", nodes: [Harness.worker], isOfMachine: true)]
                } else {
                    network.deploy("web", replicas: 2, minAvailable: 2)
                }
            }
            try keeper.scaler.requestChange("nodes") { try $0.grow(by: 1) }
            try await harness.runRound(keeper)
            try await requestRemoval(of: [1, 3], harness, keeper)
            try await harness.runRound(keeper)
            #expect(keeper.status.detail.hasPrefix("keeping \(Harness.worker) for an hour"), "\(keeper.status.detail)")
            #expect(try await harness.runRound(keeper, times: 2, after: 0) == .watching, "\(keeper.status.detail)")
            #expect(try await ordinals(harness) == [1, 2])
            #expect(try keeper.scaler.pool("nodes").instances.map(\.status) == [.running, .running])
            let protection = "cluster-autoscaler.kubernetes.io/scale-down-disabled"
            #expect(takesPods(harness) && harness.node(Harness.worker)?.annotations[protection] == "true")
            try await harness.runRound(harness.keeper(), after: 3600)
            #expect(harness.node(Harness.worker)?.annotations.keys.contains { $0.contains("scale-down") } == false)
            #expect(try await ordinals(harness) == [1, 2])
        }
    }

    @Test func removalIsCancelledAndRefusedWhileTheSpecIsNotApplied() async throws {
        try await withKeeper { harness, keeper in
            var spec = Self.spec()
            spec.spec.pools[0].labels = ["tier": "web"]
            _ = try await ReplaceSpec(harness.context)(spec)
            try await requestRemoval(of: [1], harness, keeper)
            #expect(try await harness.runRound(keeper) == .needsPerson)
            #expect(takesPods(harness) && keeper.scaler.scaleRequests.isEmpty)
            #expect(try keeper.scaler.pool("nodes").smallestSize == 2)
            try await expectError(.refused) { try await requestRemoval(of: [1], harness, keeper) }
        }
    }

    @Test func nodeOfALostRemovalRequestReturnsToService() async throws {
        try await withKeeper { harness, keeper in
            try await requestRemoval(of: [1], harness, keeper)
            let next = harness.keeper()
            try await harness.runRound(next, after: 1100)
            #expect(!takesPods(harness), "the autoscaler may still be draining it")
            try await harness.runRound(next, after: 100)
            #expect(takesPods(harness))
        }
    }

    @Test func metricsShowPoolSizesAndTheAutoscalersLastCall() async throws {
        try await Self.created.copy { harness in
            let server = harness.server()
            let keeper = KeptCluster("demo", by: server)
            func has(_ sample: String) -> Bool { server.board.metrics.contains("\nslipway_keeper_\(sample)\n") }
            harness.freeze(Harness.worker)
            try await harness.runRound(keeper)
            for (name, value) in ["desired": 2, "ready": 1, "max": 4] {
                #expect(has("pool_\(name)_machines{cluster=\"demo\",pool=\"nodes\"} \(value)"), "\(name)")
            }
            #expect(has("autoscaler_timestamp_seconds{cluster=\"demo\"} 0") && has("needs_attention{cluster=\"demo\"} 0"))
            let time = Int(harness.clock.now.timeIntervalSince1970)
            try keeper.scaler.checkKeeperIsActive()
            try await harness.runRound(keeper)
            #expect(has("autoscaler_timestamp_seconds{cluster=\"demo\"} \(time)"))
        }
    }

    @Test func stuckRemovalBlocksNeitherGrowthNorRepairs() async throws {
        try await withKeeper { harness, keeper in
            harness.simulator.fail { what, isAfter in
                !isAfter && what == "deleteMachine \(Harness.worker)" ? SlipwayError(.failed, doing: what, cause: "it is locked") : nil
            }
            let oldest = try ids(keeper)[0]
            try keeper.scaler.requestChange("nodes") { try $0.remove([oldest]) }
            #expect(try await harness.runRound(keeper) == .waiting)
            #expect(keeper.status.detail.contains("it is locked"), "\(keeper.status.detail)")
            try keeper.scaler.requestChange("nodes") { try $0.grow(by: 1) }
            try await harness.runRound(keeper, after: 0)
            #expect(try await ordinals(harness) == [1, 2, 3], "\(keeper.status.detail)")
            harness.simulator.with { $0.machines["demo-nodes-a-2"] = nil }
            try await harness.runRound(keeper, times: 2)
            #expect(try await ordinals(harness) == [1, 3, 4], "\(keeper.status.detail)")
            // The removal is in the store, so a keeper that never received the request finishes it.
            harness.simulator.fail(nil)
            try await harness.runRound(harness.keeper(), after: 3600)
            #expect(try await ordinals(harness) == [3, 4])
        }
    }

    @Test func socketIsReplacedIfRemovedAndClosedOnStandby() async throws {
        try await withKeeper { harness, kept throws in
            let sockets = Sockets()
            var keeper = harness.server()
            keeper.listen = { _, _ in sockets.open() }
            var listener = AutoscalerListener(cluster: "demo", scaler: kept.scaler, keeper: keeper)
            for _ in 1...2 { await listener.update() }
            #expect(sockets.calls == ["open"])
            sockets.record("remove")
            await listener.update()
            #expect(try await harness.runRound(harness.keeper(), after: 200) == .watching)
            #expect(try await harness.runRound(kept, after: 0) == .standingBy)
            await listener.update()
            #expect(sockets.calls == ["open", "remove", "close", "open", "close"])
        }
    }

    @Test func socketThatCannotBeOpenedFailsValidation() async throws {
        try await Self.created.copy { harness in
            var server = harness.server()
            server.listen = { [stop = server.stop, clock = harness.clock, start = harness.clock.now] _, _ in
                if clock.now > start { stop.request() }
                throw SlipwayError(.refused, doing: "listening", cause: "other users can access the folder")
            }
            let keeper = KeptCluster("demo", by: server)
            await keeper.keep()
            #expect(harness.events.all.contains { $0.message.hasPrefix("needs-person: listening") })
            var status: KeeperStatus = keeper.status
            status.phase = .needsPerson
            try await KeeperFiles("demo", in: harness.store).save(status)
            #expect(try await harness.validate()["keeper"]?.first?.contains("other users") == true)
        }
    }

    @Test func stoppingKeeperRejectsScaleRequests() async throws {
        let stop = Interrupt()
        let scaler = PoolScaler(stop: stop)
        stop.request()
        try await expectError(.tryAgain) { try scaler.requestChange("nodes") { try $0.grow(by: 1) } }
    }

    @Test func namedHostIsDrainedAndBecomesSpare() async throws {
        try await withKeeper(onHosts: true) { harness, keeper in
            let oldest = try ids(keeper)[0]
            try keeper.scaler.requestChange("nodes") { try $0.remove([oldest]) }
            #expect(try await harness.runRound(keeper) == .watching, "\(keeper.status.detail)")
            #expect(try await workerHosts(harness) == [12])
            let drains: [RunEvent] = harness.events.all.filter { $0.kind == .stepStarted && $0.action == .drainNode }
            let drained: [String] = drains.compactMap { $0.address?.name }
            #expect(drained == [Harness.worker])
            try keeper.scaler.requestChange("nodes") { try $0.grow(by: 2) }
            #expect(try await harness.runRound(keeper) == .watching, "\(keeper.status.detail)")
            #expect(try await workerHosts(harness) == [12, 11, 13])
            #expect(try await harness.validate() == [:])
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    @Test func unfitSpareIsSkippedAndCapacityRunsOut() async throws {
        try await withKeeper(onHosts: true) { harness, keeper in
            let unfit: IPv4Address = Self.host(13).address
            harness.simulator.with { $0.unfitHosts = [unfit] }
            try keeper.scaler.requestChange("nodes") { try $0.grow(by: 2) }
            #expect(try await harness.runRound(keeper, times: 2) == .waiting, "\(keeper.status.detail)")
            #expect(try await workerHosts(harness) == [11, 12, 14])
            let last = try #require(try keeper.scaler.pool("nodes").instances.last)
            var lacksCapacity = false
            if case .failed(let failure) = last.status { lacksCapacity = failure.lacksCapacity }
            #expect(lacksCapacity, "\(last)")
            try keeper.scaler.requestChange("nodes") { try $0.remove([last.id]) }
            #expect(try await harness.runRound(keeper) == .watching, "\(keeper.status.detail)")
        }
    }

    @Test func spareThatFailedToJoinIsChosenLast() async throws {
        try await withKeeper(onHosts: true) { harness, keeper in
            harness.simulator.fail { what, isAfter in
                !isAfter && what == "createMachine demo-nodes-a-3" ? SlipwayError(.failed, doing: what, cause: "disk full") : nil
            }
            try keeper.scaler.requestChange("nodes") { try $0.grow(by: 1) }
            try await harness.runRound(keeper)
            #expect(try await workerHosts(harness) == [11, 12, 13], "\(keeper.status.detail)")
            let lost = try failed(keeper)
            try keeper.scaler.requestChange("nodes") { try $0.remove(lost) }
            try await harness.runRound(keeper)
            let next = harness.keeper()
            try await harness.runRound(next, after: 3600)
            try next.scaler.requestChange("nodes") { try $0.grow(by: 2) }
            #expect(try await harness.runRound(next) == .watching, "\(next.status.detail)")
            #expect(try await workerHosts(harness) == [11, 12, 14, 13])
        }
    }

    @Test func onlyOneOfTwoClonedSparesIsClaimed() async throws {
        try await withKeeper(onHosts: true) { harness, keeper in
            let copies: [IPv4Address] = [Self.host(13).address, Self.host(14).address]
            harness.simulator.with { $0.clonedHosts = copies }
            try keeper.scaler.requestChange("nodes") { try $0.grow(by: 2) }
            try await harness.runRound(keeper)
            #expect(try await workerHosts(harness) == [11, 12, 13], "\(keeper.status.detail)")
        }
    }

    @Test func unreachableHostIsNotRemovedAndPoolStillGrows() async throws {
        try await withKeeper(onHosts: true) { harness, keeper in
            harness.simulator.machine(Harness.worker) { machine in
                machine.hangs = true
                machine.record.isSilent = true
                machine.services[.kubelet] = .failed
            }
            #expect(try await harness.runRound(keeper, times: 2, after: 3600) == .needsPerson)
            let oldest = try ids(keeper)[0]
            try keeper.scaler.requestChange("nodes") { try $0.remove([oldest]) }
            #expect(try await harness.runRound(keeper) == .needsPerson)
            #expect(harness.simulator.changes.all.isEmpty)
            try keeper.scaler.requestChange("nodes") { try $0.grow(by: 1) }
            try await harness.runRound(keeper)
            #expect(try await workerHosts(harness) == [11, 12, 13], "\(keeper.status.detail)")
        }
    }

    @Test func poolGrowsWhileHostLacksClaimFile() async throws {
        try await withKeeper(onHosts: true) { harness, keeper in
            harness.simulator.with { $0.machines[Harness.worker] = nil }
            #expect(try await harness.runRound(keeper, times: 2) == .needsPerson)
            try keeper.scaler.requestChange("nodes") { try $0.grow(by: 1) }
            try await harness.runRound(keeper)
            let grown = try await workerHosts(harness)
            #expect(grown == [11, 12, 13], "\(keeper.status.detail)")
            #expect(try await harness.runRound(keeper) == .needsPerson)
            _ = try await harness.update()
            let updated = try await workerHosts(harness)
            #expect(updated == [12, 13, 11])
        }
    }

    /// In long mode, this kills the keeper at every failpoint. The next keeper doesn't receive the scale request.
    @Test(arguments: [false, true], [false, true]) func nextKeeperFinishesKilledScaling(grows: Bool, onHosts: Bool) async throws {
        var point = TestDepth.isLong ? 1 : 14
        while true {
            let failpoints = Failpoints(last: point)
            try await Self.cluster(onHosts: onHosts).copy { harness in
                let simulator = Simulator(copying: harness.simulator, failpoints: failpoints)
                let dying = Harness(folder: harness.folder, simulator: simulator, store: "state", clock: harness.clock)
                let first = dying.keeper(store: FailpointStore(harness.store, failpoints: failpoints))
                first.scaler.track(try await harness.state(), history: KeeperHistory())
                let oldest = try ids(first)[0]
                try first.scaler.requestChange("nodes") { pool in
                    if grows { try pool.grow(by: 1) } else { try pool.remove([oldest]) }
                }
                try await dying.runRound(first, after: 3600)
                let next = Harness(folder: harness.folder, simulator: Simulator(copying: simulator), store: "state", clock: harness.clock)
                let keeper = next.keeper()
                try await next.runRound(keeper, times: 3, after: 600)
                let place = "killed at \(failpoints.names.last ?? ""): \(keeper.status.detail)"
                #expect(try await next.validate() == [:], "\(place)")
                let left = try await ordinals(next)
                let wanted: [Int] = grows ? [1, 2, 3] : [2]
                // An early kill loses only the scale request.
                let isUntouched: Bool = point < 14 && left == [1, 2]
                #expect(left == wanted || isUntouched, "\(place)")
                let count: Int = next.simulator.with { $0.machines.count }
                #expect(count == left.count + 1)
            }
            #expect(failpoints.isDead || point > 14, "nothing was killed")
            guard TestDepth.isLong, failpoints.isDead else { break }
            point += 1
        }
    }
}

/// Records what happens to a keeper's socket.
private final class Sockets: Sendable {
    private let list = Mutex<[String]>([])

    var calls: [String] { list.withLock { $0 } }

    func record(_ call: String) { list.withLock { $0.append(call) } }

    func open() -> Keeper.Listener {
        record("open")
        return Keeper.Listener(isReachable: { self.calls.last == "open" }, close: { self.record("close") })
    }
}
