import ClusterModel
import Planning
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

/// Tests that the keeper still repairs and grows pools while another pool, a zone or a control plane machine is down.
@Suite struct KeeperOutageTests {
    /// Three control plane machines, an autoscaled pool in two zones, and a fixed pool in the second zone.
    private static func spec() -> Cluster {
        var cluster = Fixtures.cluster(workers: 2, zones: ["local-a", "local-b"])
        cluster.spec.controlPlane.count = 3
        cluster.spec.controlPlane.zones = ["local-a", "local-b", "local-c"]
        cluster.spec.pools[0].minimum = 2
        cluster.spec.pools[0].maximum = 5
        cluster.spec.pools.append(PoolSpec(name: "batch", zones: ["local-b"], count: 3, instanceType: "local.small"))
        return cluster
    }

    private static let created = CreatedCluster(spec())

    private func withKeeper(_ body: (Harness, KeptCluster) async throws -> Void) async throws {
        try await Self.created.copy { harness in
            let keeper = harness.keeper()
            #expect(try await harness.runRound(keeper, after: 3600) == .watching, "\(keeper.status.detail)")
            try await body(harness, keeper)
        }
    }

    /// Returns the zone and ordinal of each of the pool's machines.
    private func members(of pool: String, _ harness: Harness) async throws -> [String] {
        try await harness.workers.filter { $0.hasPrefix("demo-\(pool)-") }.map { String($0.dropFirst("demo-\(pool)-".count)) }
    }

    /// Makes these machines hang as soon as they are created.
    private func neverBoot(_ names: Set<String>, _ harness: Harness) {
        harness.simulator.fail { [simulator = harness.simulator] what, isAfter in
            for name in names where isAfter && what == "createMachine \(name)" { simulator.machine(name) { $0.hangs = true } }
            return nil
        }
    }

    @Test(arguments: [true, false]) func capacityIsAddedElsewhereWhileAZoneIsDown(controlPlaneIsGone: Bool) async throws {
        try await withKeeper { harness, keeper in
            harness.freeze(Harness.worker)
            harness.freeze(Harness.controlPlaneNode)
            harness.simulator.machine(Harness.controlPlaneNode) { ($0.services[.etcd], $0.services[.apiserver]) = (.failed, .failed) }
            if controlPlaneIsGone { harness.remove(Harness.controlPlaneNode) }
            harness.remove("demo-batch-b-1")
            try keeper.scaler.requestChange("nodes") { try $0.grow(by: 2) }
            #expect(try await harness.watch(keeper, for: 720) == .needsPerson, "\(keeper.status.detail)")
            #expect(try await members(of: "nodes", harness) == ["a-1", "b-2", "b-3", "b-4"])
            #expect(try await members(of: "batch", harness) == ["b-2", "b-3", "b-4"])
            #expect(["nodes-b-3", "nodes-b-4", "batch-b-4"].allSatisfy { harness.node("demo-\($0)")?.takesPods == true })
            #expect(try await harness.state().machines.controlPlane.count == 3)
            let newest = try #require(try keeper.scaler.pool("nodes").instances.last).id
            try await expectError(.refused) { try keeper.scaler.requestChange("nodes") { try $0.remove([newest]) } }
        }
    }

    enum Trouble: CaseIterable, Sendable {
        case storm, rollPutOff, unfinishedCommand
    }

    @Test(arguments: Trouble.allCases) func troubleInOnePoolHoldsOnlyThatPool(_ trouble: Trouble) async throws {
        try await withKeeper { harness, keeper in
            var spec = Self.spec()
            switch trouble {
            case .storm: for ordinal in 1...2 { harness.freeze("demo-batch-b-\(ordinal)") }
            case .rollPutOff:
                spec.spec.pools[1].instanceType = "local.medium"
                try await harness.update(spec)
            case .unfinishedCommand:
                spec.spec.pools[1].count = 4
                neverBoot(["demo-batch-b-4"], harness)
                _ = try? await harness.update(spec)
            }
            let wanted: KeeperStatus.Phase = trouble == .storm ? .held : .needsPerson
            #expect(try await harness.runRound(keeper) == wanted && keeper.status.detail.contains("pool batch"), "\(keeper.status.detail)")
            let batch = try await members(of: "batch", harness)
            harness.remove(Harness.worker)
            try await harness.runRound(keeper, times: 2)
            try keeper.scaler.requestChange("nodes") { try $0.grow(by: 1) }
            #expect(try await harness.runRound(keeper, times: 2) == wanted, "\(keeper.status.detail)")
            #expect(try await members(of: "nodes", harness) == ["a-3", "a-4", "b-2"])
            #expect(try await members(of: "batch", harness) == batch)
        }
    }

    @Test func nodeThatRegistersAgainIsAdmitted() async throws {
        try await withKeeper { harness, keeper in
            harness.simulator.network(try await harness.uid) { $0.nodes.removeAll { $0.name == "demo-batch-b-1" } }
            try await harness.runRound(keeper)
            #expect(keeper.status.detail == "done: admit demo-batch-b-1 (registered again)")
            #expect(try await harness.validate() == [:])
        }
    }

    @Test(arguments: [true, false]) func successorThatNeverBootsIsReplaced(oldOneHangs: Bool) async throws {
        try await withKeeper { harness, keeper in
            neverBoot(["demo-batch-b-4"], harness)
            if oldOneHangs { harness.freeze("demo-batch-b-1") } else { harness.remove("demo-batch-b-1") }
            #expect(try await harness.watch(keeper, for: oldOneHangs ? 600 : 15) == .waiting, "\(keeper.status.detail)")
            // The pool's other faults don't wait for that.
            if oldOneHangs { harness.remove("demo-batch-b-2") } else { try await harness.halt("demo-batch-b-2") }
            try await harness.runRound(keeper, times: 2)
            #expect(keeper.status.detail.hasPrefix("done: \(oldOneHangs ? "replace" : "start") demo-batch-b-2"), "\(keeper.status.detail)")
            #expect(try await harness.watch(keeper, for: 360) == .watching, "\(keeper.status.detail)")
            #expect(try await members(of: "batch", harness) == (oldOneHangs ? ["b-3", "b-5", "b-6"] : ["b-2", "b-3", "b-5"]))
            #expect(harness.simulator.with { $0.machines["demo-batch-b-4"] } == nil)
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func autoscaledPoolKeepsItsSizeAndLeavesAZoneInWhichNothingBoots() async throws {
        try await withKeeper { harness, keeper in
            try keeper.scaler.requestChange("nodes") { try $0.grow(by: 1) }
            try await harness.runRound(keeper)
            neverBoot(["demo-nodes-a-4", "demo-nodes-a-5"], harness)
            harness.remove(Harness.worker)
            #expect(try await harness.watch(keeper, for: 1260) == .watching, "\(keeper.status.detail)")
            #expect(try await members(of: "nodes", harness) == ["a-3", "b-2", "b-6"])
            #expect(try await harness.validate() == [:])
        }
    }
}
