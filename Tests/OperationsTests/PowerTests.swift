import ClusterModel
import Engine
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// Stopping and starting a cluster.
@Suite struct PowerTests {
    @Test func previewStopsNothing() async throws {
        try await Bench.withCluster { bench in
            bench.world.changes.clear()
            let preview = try await StopCluster(bench.context)("demo", yes: false) { _ in }
            #expect(preview.report == nil && preview.plan.intent == .stop && !preview.plan.isEmpty)
            #expect(bench.world.changes.all.isEmpty)
        }
    }

    @Test func workersStopFirstAndEtcdLast() async throws {
        try await Bench.withCluster { bench in
            let before = try await bench.state()
            let result = try await StopCluster(bench.context)("demo", yes: true) { _ in }
            #expect(
                result.plan.steps.map(\.id) == [
                    "machine/\(Bench.worker)#stop-machine", "service/\(Bench.controlPlaneNode)/control-plane#stop-services",
                    "machine/\(Bench.controlPlaneNode)#stop-machine",
                ])
            #expect(result.plan.steps[1].after == [result.plan.steps[0].id])
            #expect(result.plan.steps[2].after == [result.plan.steps[0].id, result.plan.steps[1].id])
            #expect(try await bench.state().machines == before.machines, "the state keeps the machines")
            let problems = try await bench.validate()
            #expect(problems["machines"] == ["cluster/demo: the cluster is stopped: none of its 2 machines is running"])
            #expect(problems["network"] == nil, "the network stays")
            #expect(Set(problems.values).count == 1, "one cause for all")
            let again = try await StopCluster(bench.context)("demo", yes: true) { _ in }
            #expect(again.plan.isEmpty && again.report == nil)
        }
    }

    @Test func unreachableControlPlaneNodeIsStillStopped() async throws {
        try await Bench.withCluster { bench in
            bench.world.machine(Bench.controlPlaneNode) { $0.hangs = true }
            let result = try await StopCluster(bench.context)("demo", yes: true) { _ in }
            #expect(result.plan.steps.map(\.action.name) == [.stopMachine, .stopMachine])
        }
    }

    @Test func startCreatesNoMachines() async throws {
        try await Bench.withCluster { bench in
            _ = try await StopCluster(bench.context)("demo", yes: true) { _ in }
            // The spec grows while the cluster is stopped. Only an update applies that.
            _ = try await ReplaceSpec(bench.context)(Fixtures.cluster(workers: 3))
            let result = try await StartCluster(bench.context)("demo", yes: true) { _ in }
            #expect(result.plan.intent == .start && result.report != nil)
            #expect(result.plan.newMachines.isEmpty)
            #expect(try await bench.state().machines.count == 2)
            #expect(try await bench.state().desired.spec.pools[0].count == 3, "the stored spec is as its user left it")
            let again = try await StartCluster(bench.context)("demo", yes: true) { _ in }
            #expect(again.plan.isEmpty, "\(again.plan.steps.map(\.id))")
            _ = try await bench.update()
            #expect(try await bench.validate() == [:])
        }
    }

    /// The pool was renamed in the stored spec. Only an update replaces its machines.
    @Test func startKeepsMachinesOfRemovedPool() async throws {
        try await Bench.withCluster { bench in
            let before = try await bench.state().machines
            _ = try await StopCluster(bench.context)("demo", yes: true) { _ in }
            var renamed = Fixtures.cluster()
            renamed.spec.pools[0].name = "workers"
            _ = try await ReplaceSpec(bench.context)(renamed)
            _ = try await StartCluster(bench.context)("demo", yes: true) { _ in }
            #expect(try await bench.state().machines == before)
            let uid = try await bench.uid
            let node = try #require(bench.world.with { $0.networks[uid]?.nodes.first { $0.name == Bench.worker } })
            #expect(node.labels["slipway.dev/pool"] == "nodes")
            _ = try await bench.update()
            #expect(try await bench.state().machines.keys.sorted() == [Bench.controlPlaneNode, "demo-workers-a-1"])
            #expect(try await bench.validate() == [:])
        }
    }

    /// The contents of its disk are only known while it runs, so one command starts, drains and deletes it.
    @Test func stoppedSurplusMachineIsDrainedBeforeDeletion() async throws {
        try await Bench.withCluster { bench in
            _ = try await bench.update(Fixtures.cluster(workers: 2))
            _ = try await StopCluster(bench.context)("demo", yes: true) { _ in }
            bench.world.changes.clear()
            _ = try await bench.update(Fixtures.cluster(workers: 1))
            let changes = bench.world.changes.all
            let start = try #require(changes.firstIndex { $0 == "startMachine demo-nodes-a-2" })
            let delete = try #require(changes.firstIndex { $0 == "deleteMachine demo-nodes-a-2" })
            #expect(start < delete && changes[start..<delete].contains { $0.hasPrefix("api patch node demo-nodes-a-2") })
            #expect(try await bench.validate() == [:])
        }
    }

    @Test func previewedClusterCannotBeStarted() async throws {
        try await Bench.with { bench in
            _ = try await bench.create(yes: false)
            let error = try await expectError(.failed) { _ = try await StartCluster(bench.context)("demo", yes: true) { _ in } }
            #expect(error.hint?.contains("slipway update cluster demo") == true)
            let stop = try await StopCluster(bench.context)("demo", yes: true) { _ in }
            #expect(stop.plan.isEmpty)
        }
    }
}
