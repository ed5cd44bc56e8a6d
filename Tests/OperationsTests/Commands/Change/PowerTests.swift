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
        try await Harness.withCluster { harness in
            harness.simulator.changes.clear()
            let preview = try await StopCluster(harness.context)("demo", yes: false) { _ in }
            #expect(preview.report == nil && preview.plan.intent == .stop && !preview.plan.isEmpty)
            #expect(harness.simulator.changes.all.isEmpty)
        }
    }

    @Test func workersStopFirstAndEtcdLast() async throws {
        try await Harness.withCluster { harness in
            let before = try await harness.state()
            let result = try await StopCluster(harness.context)("demo", yes: true) { _ in }
            #expect(
                result.plan.steps.map(\.id) == [
                    "machine/\(Harness.worker)#stop-machine", "service/\(Harness.controlPlaneNode)/control-plane#stop-services",
                    "machine/\(Harness.controlPlaneNode)#stop-machine",
                ])
            #expect(result.plan.steps[1].after == [result.plan.steps[0].id])
            #expect(result.plan.steps[2].after == [result.plan.steps[0].id, result.plan.steps[1].id])
            #expect(try await harness.state().machines == before.machines, "the state keeps the machines")
            let problems = try await harness.validate()
            #expect(problems["machines"] == ["cluster/demo: the cluster is stopped: none of its 2 machines is running"])
            #expect(problems["network"] == nil, "the network stays")
            #expect(Set(problems.values).count == 1, "one cause for all")
            let again = try await StopCluster(harness.context)("demo", yes: true) { _ in }
            #expect(again.plan.isEmpty && again.report == nil)
        }
    }

    @Test func unreachableControlPlaneNodeIsStillStopped() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.machine(Harness.controlPlaneNode) { $0.hangs = true }
            let result = try await StopCluster(harness.context)("demo", yes: true) { _ in }
            #expect(result.plan.steps.map(\.action.name) == [.stopMachine, .stopMachine])
        }
    }

    @Test func startCreatesNoMachines() async throws {
        try await Harness.withCluster { harness in
            _ = try await StopCluster(harness.context)("demo", yes: true) { _ in }
            // The spec grows while the cluster is stopped. Only an update applies that.
            _ = try await ReplaceSpec(harness.context)(Fixtures.cluster(workers: 3))
            let result = try await StartCluster(harness.context)("demo", yes: true) { _ in }
            #expect(result.plan.intent == .start && result.report != nil)
            #expect(result.plan.newMachines.isEmpty)
            #expect(try await harness.state().machines.count == 2)
            #expect(try await harness.state().desired.spec.pools[0].count == 3, "the stored spec is as its user left it")
            let again = try await StartCluster(harness.context)("demo", yes: true) { _ in }
            #expect(again.plan.isEmpty, "\(again.plan.steps.map(\.id))")
            _ = try await harness.update()
            #expect(try await harness.validate() == [:])
        }
    }

    /// The pool was renamed in the stored spec. Only an update replaces its machines.
    @Test func startKeepsMachinesOfRemovedPool() async throws {
        try await Harness.withCluster { harness in
            let before = try await harness.state().machines
            _ = try await StopCluster(harness.context)("demo", yes: true) { _ in }
            var renamed = Fixtures.cluster()
            renamed.spec.pools[0].name = "workers"
            _ = try await ReplaceSpec(harness.context)(renamed)
            _ = try await StartCluster(harness.context)("demo", yes: true) { _ in }
            #expect(try await harness.state().machines == before)
            let uid = try await harness.uid
            let node = try #require(harness.simulator.with { $0.networks[uid]?.nodes.first { $0.name == Harness.worker } })
            #expect(node.labels["slipway.dev/pool"] == "nodes")
            _ = try await harness.update()
            #expect(try await harness.state().machines.keys.sorted() == [Harness.controlPlaneNode, "demo-workers-a-1"])
            #expect(try await harness.validate() == [:])
        }
    }

    /// The contents of its disk are only known while it runs, so one command starts, drains and deletes it.
    @Test func stoppedSurplusMachineIsDrainedBeforeDeletion() async throws {
        try await Harness.withCluster { harness in
            _ = try await harness.update(Fixtures.cluster(workers: 2))
            _ = try await StopCluster(harness.context)("demo", yes: true) { _ in }
            harness.simulator.changes.clear()
            _ = try await harness.update(Fixtures.cluster(workers: 1))
            let changes = harness.simulator.changes.all
            let start = try #require(changes.firstIndex { $0 == "startMachine demo-nodes-a-2" })
            let delete = try #require(changes.firstIndex { $0 == "deleteMachine demo-nodes-a-2" })
            #expect(start < delete && changes[start..<delete].contains { $0.hasPrefix("api patch node demo-nodes-a-2") })
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func previewedClusterCannotBeStarted() async throws {
        try await Harness.with { harness in
            _ = try await harness.create(yes: false)
            let error = try await expectError(.failed) { _ = try await StartCluster(harness.context)("demo", yes: true) { _ in } }
            #expect(error.hint?.contains("slipway update cluster demo") == true)
            let stop = try await StopCluster(harness.context)("demo", yes: true) { _ in }
            #expect(stop.plan.isEmpty)
        }
    }
}
