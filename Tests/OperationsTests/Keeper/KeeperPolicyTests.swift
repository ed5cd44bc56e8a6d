import ClusterModel
import Planning
import SimulatedCloud
import Synchronization
import TestSupport
import TestTiers
import Testing

@testable import Operations

/// Tests `spec.repair`, including repairs of the control plane.
@Suite(.tier(.sampled)) struct KeeperPolicyTests {
    private static func spec(_ change: (inout RepairSpec) -> Void = { _ in }) -> Cluster {
        var cluster = Fixtures.cluster(workers: 4)
        cluster.spec.controlPlane.count = 3
        cluster.spec.controlPlane.zones = ["local-a", "local-b", "local-c"]
        var repair = RepairSpec()
        repair.controlPlane = true
        change(&repair)
        cluster.spec.repair = repair
        return cluster
    }

    private static let created = CreatedCluster(spec())
    private static let second = "demo-control-plane-b-2"

    private func withKeeper(_ spec: Cluster? = nil, _ body: (Harness, KeptCluster) async throws -> Void) async throws {
        try await Self.created.copy { harness in
            if let spec { try await harness.update(spec) }
            let keeper = harness.keeper()
            #expect(try await harness.runRound(keeper, after: 3600) == .watching, "\(keeper.status.detail)")
            try await body(harness, keeper)
        }
    }

    private func controlPlane(_ harness: Harness) async throws -> [String] {
        try await harness.state().machines.controlPlane.map { String($0.name.dropFirst("demo-control-plane-".count)) }.sorted()
    }

    private func hang(_ machine: String, _ harness: Harness) {
        harness.freeze(machine)
        harness.simulator.machine(machine) { ($0.services[.etcd], $0.services[.apiserver]) = (.failed, .failed) }
    }

    @Test func adviceToGiveUpAVolumeReplacesItsMachine() async throws {
        try await withKeeper { harness, keeper async throws in
            harness.simulator.network(try await harness.uid) { $0.addVolume("data", on: Harness.worker) }
            harness.freeze(Harness.worker)
            _ = try await harness.watch(keeper, for: 900)
            let command = "slipway rolling-update cluster demo --machine \(Harness.worker) --yes --delete-volumes"
            #expect(keeper.status.detail.contains(command), "\(keeper.status.detail)")

            let options = RollCluster.Options(selection: .machine(Harness.worker), consents: Consents(deletesVolumes: true))
            _ = try await RollCluster(harness.context)("demo", options: options, yes: true) { _ in }
            #expect(try await harness.state().machines[Harness.worker] == nil)
            #expect(try await harness.watch(keeper, for: 120) == .watching, "\(keeper.status.detail)")
        }
    }

    // MARK: Control plane

    @Test(arguments: [KeeperObservation.Condition.gone, .hung, .stopped])
    func failedControlPlaneMachineIsRepaired(_ fault: KeeperObservation.Condition) async throws {
        try await withKeeper { harness, keeper async throws in
            switch fault {
            case .gone: harness.remove(Self.second)
            case .stopped: try await harness.halt(Self.second)
            default:
                hang(Self.second, harness)
                #expect(try await harness.watch(keeper, for: 540) == .waiting, "\(keeper.status.detail)")
            }
            #expect(try await harness.watch(keeper, for: 120) == .watching, "\(keeper.status.detail)")
            #expect(try await controlPlane(harness) == (fault == .stopped ? ["a-1", "b-2", "c-3"] : ["a-1", "b-4", "c-3"]))
            #expect(try await harness.validate() == [:])
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    @Test func controlPlaneIsLeftAloneByDefault() async throws {
        try await withKeeper(Self.spec { $0.controlPlane = false }) { harness, keeper async throws in
            harness.remove(Self.second)
            #expect(try await harness.watch(keeper, for: 120) == .needsPerson)
            #expect(try await controlPlane(harness) == ["a-1", "b-2", "c-3"])
        }
    }

    @Test(arguments: [true, false]) func nothingIsReplacedWhileAnotherMemberIsUnhealthy(onlyEtcd: Bool) async throws {
        try await withKeeper { harness, keeper async throws in
            harness.remove(Self.second)
            if onlyEtcd {
                harness.simulator.machine("demo-control-plane-c-3") { $0.services[.etcd] = .failed }
            } else {
                hang("demo-control-plane-c-3", harness)
            }
            #expect([.needsPerson, .held].contains(try await harness.watch(keeper, for: 720)), "\(keeper.status.detail)")
            #expect(try await controlPlane(harness) == ["a-1", "b-2", "c-3"])
        }
    }

    @Test(arguments: [true, false]) func lostEtcdMemberRaisesTheAlert(repairsControlPlane: Bool) async throws {
        try await Self.created.copy { harness in
            if !repairsControlPlane { try await harness.update(Self.spec { $0.controlPlane = false }) }
            let server = harness.server()
            let keeper = KeptCluster("demo", by: server)
            #expect(try await harness.runRound(keeper, after: 3600) == .watching, "\(keeper.status.detail)")
            harness.simulator.machine(Self.second) { $0.services[.etcd] = .failed }
            #expect(try await harness.runRound(keeper, times: 4) == .needsPerson)
            #expect(keeper.status.detail.hasPrefix("etcd is down on \(Self.second)"), "\(keeper.status.detail)")
            #expect(server.board.metrics.contains("slipway_keeper_needs_attention{cluster=\"demo\"} 1\n"))
            try await harness.update()
            #expect(try await harness.runRound(keeper) == .watching, "\(keeper.status.detail)")
            #expect(server.board.metrics.contains("slipway_keeper_needs_attention{cluster=\"demo\"} 0\n"))
        }
    }

    @Test func pendingRollIsReportedAndHoldsOnlyReplacements() async throws {
        try await withKeeper { harness, keeper async throws in
            var spec = Self.spec()
            spec.spec.controlPlane.instanceType = "local.medium"
            try await harness.update(spec)
            #expect(try await harness.runRound(keeper) == .needsPerson)
            #expect(keeper.status.detail.hasSuffix("see: slipway rolling-update cluster demo"), "\(keeper.status.detail)")

            try await harness.halt(Self.second)
            try await harness.runRound(keeper, times: 2)
            #expect(keeper.status.detail == "done: start \(Self.second) (stopped)")

            harness.remove(Self.second)
            #expect(try await harness.watch(keeper, for: 120) == .needsPerson)
            #expect(keeper.status.detail.hasPrefix("\(Self.second) is gone, but control plane machines differ"), "\(keeper.status.detail)")
            #expect(try await controlPlane(harness) == ["a-1", "b-2", "c-3"])
        }
    }

    @Test func replacementThatNeverBootsIsReportedAndReplaced() async throws {
        try await withKeeper { harness, keeper async throws in
            let successor = "demo-control-plane-b-4"
            harness.simulator.fail { [simulator = harness.simulator] what, isAfter in
                if isAfter, what == "createMachine \(successor)" { simulator.machine(successor) { $0.hangs = true } }
                return nil
            }
            harness.remove(Self.second)
            #expect(try await harness.watch(keeper, for: 15) == .needsPerson && keeper.status.detail.hasPrefix("could not replace"))
            #expect(try await harness.watch(keeper, for: 450) == .watching, "\(keeper.status.detail)")
            #expect(try await controlPlane(harness) == ["a-1", "b-5", "c-3"])
            #expect(harness.simulator.with { $0.machines[successor] } == nil)
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func secondLossWithinAnHourIsHeld() async throws {
        try await withKeeper { harness, keeper async throws in
            harness.remove(Self.second)
            try await harness.watch(keeper, for: 30)
            harness.remove("demo-control-plane-c-3")
            #expect(try await harness.watch(keeper, for: 120) == .held, "\(keeper.status.detail)")
            try await harness.pass(3600)
            #expect(try await harness.watch(keeper, for: 120) == .watching, "\(keeper.status.detail)")
            #expect(try await controlPlane(harness) == ["a-1", "b-4", "c-5"])
        }
    }

    /// Interrupts the repair at every fourth effect in turn, or every eighth in the daily run, and lets a new keeper finish it.
    @Test(arguments: [true, false]) func nextKeeperFinishesAnInterruptedReplacement(isGone: Bool) async throws {
        var isInterrupted = true
        var point = 0
        while isInterrupted {
            point += TestDepth.isLong || point == 0 ? 4 : 8
            try await Self.created.copy { harness in
                let current = Mutex(Interrupt())
                let effects = Mutex(0)
                let keeper = harness.keeper { context in current.withLock { [interrupt = context.interrupt] in $0 = interrupt } }
                try await harness.runRound(keeper, after: 3600)
                if isGone { harness.remove(Self.second) } else { hang(Self.second, harness) }
                try await harness.watch(keeper, for: isGone ? 0 : 590)
                harness.simulator.fail { [point] _, isAfter in
                    guard isAfter else { return nil }
                    let count = effects.withLock { count in
                        count += 1
                        return count
                    }
                    if count == point { current.withLock { $0 }.request() }
                    return nil
                }
                try await harness.runRound(keeper)
                harness.simulator.fail(nil)
                isInterrupted = effects.withLock { $0 } >= point
                try await harness.pass(200)
                let next = harness.keeper()
                #expect(try await harness.watch(next, for: 720) == .watching, "at \(point): \(next.status.detail)")
                #expect(try await controlPlane(harness) == ["a-1", "b-4", "c-3"], "at \(point)")
                #expect(try await harness.validate() == [:], "at \(point)")
            }
        }
        #expect(point > 8)
    }

    // MARK: Waits, limits and exemptions

    @Test func waitAndLimitsComeFromTheSpec() async throws {
        let spec = Self.spec { ($0.wait, $0.maxPerHour, $0.maxUnhealthyPercent) = (Seconds(180), 1, 50) }
        try await withKeeper(spec) { harness, keeper async throws in
            for ordinal in 1...2 { harness.freeze("demo-nodes-a-\(ordinal)") }
            #expect(try await harness.watch(keeper, for: 170) == .waiting, "\(keeper.status.detail)")
            #expect(try await harness.watch(keeper, for: 300) == .held, "\(keeper.status.detail)")
            #expect(try await harness.workers.count { ["demo-nodes-a-1", "demo-nodes-a-2"].contains($0) } == 1)
        }
    }

    @Test func waitEndsAtAFixedTimeOfDay() async throws {
        try await withKeeper { harness, keeper async throws in
            harness.simulator.machine(Harness.worker) { $0.services[.kubelet] = .failed }
            try await harness.runRound(keeper)
            let first = keeper.status.detail
            #expect(first.contains(/; its kubelet is restarted at \d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/), "\(first)")
            try await harness.runRound(keeper, times: 3)
            #expect(keeper.status.detail == first)
        }
    }

    @Test func exemptPoolOnlyGetsItsDeletedMachinesReplaced() async throws {
        var spec = Self.spec()
        spec.spec.pools[0].repair = false
        try await withKeeper(spec) { harness, keeper async throws in
            harness.freeze("demo-nodes-a-1")
            harness.remove("demo-nodes-a-2")
            #expect(try await harness.watch(keeper, for: 720) == .waiting && keeper.status.detail.contains("repair: false"))
            #expect(try await harness.workers == [1, 3, 4, 5].map { "demo-nodes-a-\($0)" })
        }
    }
}
