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
        let desiredMachines: [DesiredMachine] = try await harness.state().machines.values.map(\.design)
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
            #expect(!last.warnings.joined().contains("is the only control plane node"))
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
}
