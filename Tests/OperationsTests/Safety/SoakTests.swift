import ClusterModel
import Engine
import Foundation
import SimulatedCloud
import Synchronization
import TestSupport
import Testing

@testable import Operations

@Suite struct SoakTests {
    private static let created = CreatedCluster(Fixtures.cluster(workers: 3)) { harness in
        harness.simulator.network(try await harness.uid) { network in
            network.pods = []
            network.deploy(Simulator.Workload("web", replicas: 3))
        }
    }
    private static let styles = [
        UpdateSpec(), UpdateSpec(strategy: .inPlace), UpdateSpec(maxSurge: .count(0), maxUnavailable: .count(1)),
    ]

    private func roll(_ update: UpdateSpec, _ context: OperationContext, isAutoscaled: Bool = false) async throws -> Plan {
        var spec = Fixtures.cluster(workers: 3)
        if isAutoscaled { (spec.spec.pools[0].minimum, spec.spec.pools[0].maximum) = (3, 5) }
        spec.spec.pools[0].instanceType = "local.medium"
        spec.spec.pools[0].update = update
        spec.spec.pools[0].update.soak = Seconds(600)
        return try await RollCluster(context)("demo", spec: spec, yes: true) { _ in }.plan
    }

    @Test(arguments: styles + [UpdateSpec(maxSurge: .count(2))]) func rollTakesThePreviewedTime(update: UpdateSpec) async throws {
        try await Self.created.copy { harness in
            let (start, minutes) = (harness.context.run.now(), update.maxSurge == .count(2) ? 20 : 30)
            let plan = try await roll(update, harness.context)
            #expect(plan.notes?.last?.text == "time: pool nodes soaks for 10m after each drain, which adds at least \(minutes)m")
            #expect(harness.context.run.now().timeIntervalSince(start) >= Double(minutes * 60))
        }
    }

    @Test(arguments: [true, false]) func autoscalerMayNotRemoveASoakingNode(isAutoscaled: Bool) async throws {
        try await Self.created.copy { harness in
            var context = harness.context
            let marks = CallLog()
            context.emit = { event in
                guard event.message.hasPrefix("soaking for") else { return }
                let drained = harness.simulator.with { $0.networks.values.flatMap(\.nodes) }.filter(\.unschedulable)
                for node in drained { marks.add(node.annotations["cluster-autoscaler.kubernetes.io/scale-down-disabled"] ?? "none") }
            }
            _ = try await roll(UpdateSpec(), context, isAutoscaled: isAutoscaled)
            #expect(marks.all == Array(repeating: isAutoscaled ? "true" : "none", count: 3))
        }
    }

    @Test func rerunCountsAnApplicationThatHasRecovered() async throws {
        try await Self.created.copy { harness in
            var context = harness.context
            let uid = try await harness.uid
            harness.simulator.network(uid) { $0.deploy(Simulator.Workload("blog", replicas: 1), on: [Harness.worker]) }
            @Sendable func setBlog(isReady: Bool) {
                harness.simulator.network(uid) { network in
                    for index in network.pods.indices where network.pods[index].labels["app"] == "blog" {
                        network.pods[index].isReady = isReady
                    }
                }
            }
            context.emit = { if $0.message.hasPrefix("soaking for") { setBlog(isReady: false) } }
            await #expect(throws: RunFailure.self) { _ = try await roll(UpdateSpec(), context) }
            harness.events.watch { if $0.kind == .stepStarted { setBlog(isReady: true) } }
            _ = try await roll(UpdateSpec(), harness.context)
            #expect(harness.events.all.last?.message == "2 applications were running before, and all are running now")
        }
    }

    @Test func rerunAfterAFailedSoakKeepsTheDrainTimeout() async throws {
        try await Self.created.copy { harness in
            var context = harness.context
            let uid = try await harness.uid
            context.emit = { event in
                guard event.message.hasPrefix("soaking for") else { return }
                harness.simulator.network(uid) { $0.pods[$0.pods.count - 1].isReady = false }
            }
            await #expect(throws: RunFailure.self) { _ = try await roll(UpdateSpec(), context) }
            let start = harness.clock.now
            await #expect(throws: RunFailure.self) { _ = try await roll(UpdateSpec(drainTimeout: Seconds(20)), context) }
            #expect(harness.clock.now.timeIntervalSince(start) < 120)
        }
    }

    @Test(arguments: styles) func interruptedLastSoakIsRepeated(update: UpdateSpec) async throws {
        try await Self.created.copy { harness in
            var context = harness.context
            let soaks = CallLog()
            context.interrupt = Interrupt()
            context.emit = { [interrupt = context.interrupt] event in
                if event.message.hasPrefix("soaking for") { soaks.add(event.message) }
                if soaks.all.count == 3 { interrupt.request() }
            }
            await #expect(throws: (any Error).self) { _ = try await roll(update, context) }
            let start = harness.clock.now
            _ = try await roll(update, harness.context)
            let end = harness.clock.now
            #expect(end.timeIntervalSince(start) >= 600)
            _ = try await roll(update, harness.context)
            #expect(harness.clock.now.timeIntervalSince(end) < 60)
        }
    }

    @Test(arguments: styles) func lateFailureCostsOnePodEvenAfterARerun(update: UpdateSpec) async throws {
        try await Self.created.copy { harness in
            var context = harness.context
            let uid = try await harness.uid
            context.emit = { event in
                guard event.message.hasPrefix("soaking for") else { return }
                harness.simulator.network(uid) { $0.pods[$0.pods.count - 1].isReady = false }
            }
            for _ in 1...2 {
                let failure = await #expect(throws: RunFailure.self) { _ = try await roll(update, context) }
                #expect(failure?.report.errors.first?.code == .refused)
                let wayBack = "slipway set cluster demo pools.nodes.instanceType=local.small, then slipway reconcile cluster demo --yes"
                #expect(failure?.report.errors.first?.hint?.text.hasSuffix(wayBack) == true)
            }
            #expect(harness.simulator.changes.all("api evict").count == 1)
            #expect(harness.simulator.changes.all("deleteMachine").count == (update.maxSurge == .count(0) ? 1 : 0))
        }
    }
}
