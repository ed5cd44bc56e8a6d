import ClusterModel
import Engine
import Planning
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

/// Spot pools on a cloud that has no capacity for some or all of their instance types in a zone.
@Suite struct SpotCapacityTests {
    private static let types: Set<String> = ["local.small", "local.medium"]

    private static func spec(_ workers: Int) -> Cluster {
        var cluster = Fixtures.cluster(workers: workers, zones: ["local-a", "local-b"])
        cluster.spec.pools[0].spot = true
        cluster.spec.pools[0].otherInstanceTypes = ["local.medium"]
        return cluster
    }

    /// The only worker is `demo-nodes-a-1`, so the next one is placed in the other zone.
    private static let made = CreatedCluster(spec(1))

    private func workers(_ harness: Harness) async throws -> [String] {
        let desiredMachines: [DesiredMachine] = try await harness.state().machines.values.map(\.definition)
        return desiredMachines.filter { $0.role == .worker }.map { "\($0.name) \($0.instanceType)" }.sorted()
    }

    private func expectSettled(_ harness: Harness) async throws {
        #expect(try await harness.validate() == [:])
        let plan = try await RollCluster(harness.context)("demo", yes: false) { _ in }.plan
        #expect(plan.isEmpty)
    }

    @Test func fallbackTypeIsUsedAndIsNotOutdated() async throws {
        try await Self.made.copy { harness in
            harness.simulator.sellOut(["local.small"], in: "local-b")
            try await harness.update(Self.spec(2))
            let names = try await workers(harness)
            #expect(names == ["demo-nodes-a-1 local.small", "demo-nodes-b-2 local.medium"])
            try await expectSettled(harness)
        }
    }

    /// The first type is available again by then, but the simulator rejects it for a machine that it created with another type.
    @Test func retryAfterLostResponseRequestsLastTriedType() async throws {
        try await Self.made.copy { harness in
            harness.simulator.sellOut(["local.small"], in: "local-b")
            harness.simulator.fail { what, isDone in
                isDone && what.hasPrefix("createMachine") ? SlipwayError(.failed, doing: what, cause: "no answer") : nil
            }
            await #expect(throws: RunFailure.self) { try await harness.update(Self.spec(2)) }
            harness.simulator.fail(nil)
            harness.simulator.sellOut([], in: "local-b")
            try await harness.update()
            let names = try await workers(harness)
            #expect(names == ["demo-nodes-a-1 local.small", "demo-nodes-b-2 local.medium"])
        }
    }

    @Test func rollOfAllDoesNotReselectResizedMachine() async throws {
        try await Self.made.copy { harness in
            var cluster = Self.spec(1)
            cluster.spec.controlPlane.instanceType = "local.medium"
            harness.simulator.sellOut(Self.types, in: "local-a")
            let options = RollCluster.Options(selection: .all)
            let last = try await RollCluster(harness.context)("demo", spec: cluster, options: options, yes: true) { _ in }.plan
            #expect(last.newMachines.map(\.zone) == ["local-b"])
            #expect(!last.warnings.joined(separator: "").contains("is the only control plane node"))
        }
    }

    @Test func fallbackZoneIsUsedAndMachineStaysThere() async throws {
        try await Self.made.copy { harness in
            harness.simulator.sellOut(Self.types, in: "local-b")
            try await harness.update(Self.spec(2))
            let names = try await workers(harness)
            #expect(names == ["demo-nodes-a-1 local.small", "demo-nodes-a-3 local.small"])
            harness.simulator.sellOut([], in: "local-b")
            try await expectSettled(harness)
        }
    }

    @Test func singleZonePoolGetsMachineAfterSpotIsTurnedOff() async throws {
        try await Self.made.copy { harness in
            var cluster = Self.spec(2)
            cluster.spec.pools[0].zones = ["local-a"]
            harness.simulator.sellOut(Self.types, in: "local-a")
            await #expect(throws: RunFailure.self) { try await harness.update(cluster) }
            cluster.spec.pools[0].spot = false
            cluster.spec.pools[0].otherInstanceTypes = nil
            try await harness.update(cluster)
            let names = try await workers(harness)
            #expect(names == ["demo-nodes-a-1 local.small", "demo-nodes-a-3 local.small"])
        }
    }

    @Test func rollKeepsOldMachineUntilAZoneHasCapacity() async throws {
        try await Self.made.copy { harness in
            let options = RollCluster.Options(selection: .machine(Harness.worker))
            for zone in ["local-a", "local-b"] { harness.simulator.sellOut(Self.types, in: zone) }
            let failure = await #expect(throws: RunFailure.self) {
                try await RollCluster(harness.context)("demo", options: options, yes: true) { _ in }
            }
            #expect(failure?.report.errors.map(\.cause) == ["no local.medium in local-b; tried before: local.small"])
            let waiting = try await workers(harness)
            #expect(waiting == ["demo-nodes-a-1 local.small", "demo-nodes-b-3 local.small"])
            harness.simulator.sellOut([], in: "local-b")
            _ = try await RollCluster(harness.context)("demo", options: options, yes: true) { _ in }
            let names = try await workers(harness)
            #expect(names == ["demo-nodes-b-3 local.small"])
        }
    }

    // MARK: On-demand fallback

    private static func fallingBack(_ workers: Int) -> Cluster {
        var cluster = spec(workers)
        cluster.spec.pools[0].onDemandFallback = true
        return cluster
    }

    private func sellOut(_ harness: Harness, _ types: Set<String> = Self.types) {
        for zone in ["local-a", "local-b"] { harness.simulator.sellOut(types, in: zone) }
    }

    /// Returns the zone and market of each worker that the cloud has.
    private func markets(_ harness: Harness) -> [String] {
        let workers = harness.simulator.with { $0.machines.values.map(\.record) }.filter { $0.role == .worker && $0.status == .running }
        return workers.map { "\($0.zone) \($0.market?.rawValue ?? "on-demand")" }.sorted()
    }

    @discardableResult
    private func roll(_ harness: Harness, to spec: Cluster? = nil) async throws -> Plan {
        try await RollCluster(harness.context)("demo", spec: spec, yes: true) { _ in }.plan
    }

    @Test func spotInAnotherZoneIsPreferredToOnDemand() async throws {
        try await Self.made.copy { harness in
            harness.simulator.sellOut(Self.types, in: "local-b")
            try await harness.update(Self.fallingBack(2))
            #expect(markets(harness) == ["local-a spot", "local-a spot"])
        }
    }

    @Test func poolFallsBackAlthoughAnotherStepFails() async throws {
        try await Self.made.copy { harness in
            sellOut(harness)
            var cluster = Self.fallingBack(2)
            cluster.spec.pools.append(PoolSpec(name: "other", zones: ["local-a"], count: 1, instanceType: "local.small"))
            harness.simulator.fail { what, isDone in
                !isDone && what.hasPrefix("createMachine demo-other") ? SlipwayError(.failed, doing: what, cause: "broken") : nil
            }
            let failure = await #expect(throws: RunFailure.self) { try await harness.update(cluster) }
            #expect(failure?.report.errors.map(\.cause) == ["broken"])
            #expect(markets(harness) == ["local-a spot", "local-b on-demand"])
            let others = try await workers(harness).filter { $0.hasPrefix("demo-other") }
            #expect(others.count == 1, "the failed machine keeps its recorded intent")
        }
    }

    @Test func poolFallsBackAndReturnsToSpotInTheFirstRollWithCapacity() async throws {
        try await Self.made.copy { harness in
            sellOut(harness)
            try await harness.update(Self.fallingBack(2))
            #expect(markets(harness) == ["local-a spot", "local-b on-demand"])
            #expect(try await harness.validate() == [:])
            let settled = try await harness.update().plan
            #expect(settled.isEmpty && settled.needsRoll != true)

            let before = try await workers(harness)
            try await roll(harness)
            #expect(try await workers(harness) == before, "without capacity, the on-demand machine stays")

            sellOut(harness, [])
            try await roll(harness)
            #expect(markets(harness) == ["local-a spot", "local-b spot"])
            try await expectSettled(harness)
        }
    }

    @Test(arguments: [0, 1]) func rollWithoutCapacityKeepsTheZoneAndChangesTheType(surge: Int) async throws {
        try await Self.made.copy { harness in
            var cluster = Self.fallingBack(1)
            cluster.spec.pools[0].instanceType = "local.large"
            cluster.spec.pools[0].update = UpdateSpec(maxSurge: .count(surge), maxUnavailable: .count(1 - surge))
            sellOut(harness, Self.types.union(["local.large"]))
            try await roll(harness, to: cluster)
            #expect(markets(harness) == ["local-a on-demand"])
            #expect(try await workers(harness).allSatisfy { $0.hasSuffix("local.large") })
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func keeperFallsBackAndKeepsRepairing() async throws {
        try await Self.made.copy { harness in
            try await harness.update(Self.fallingBack(2))
            let keeper = harness.keeper()
            try await harness.runRound(keeper, after: 3600)
            sellOut(harness)
            for (lost, wanted) in [(Harness.worker, ["on-demand", "spot"]), ("demo-nodes-b-2", ["on-demand", "on-demand"])] {
                harness.simulator.with { $0.machines[lost] = nil }
                #expect(try await harness.runRound(keeper, times: 3) == .watching, "\(keeper.status.detail)")
                #expect(markets(harness) == zip(["local-a", "local-b"], wanted).map { "\($0) \($1)" })
            }
        }
    }
}
