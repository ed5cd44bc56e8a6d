import ClusterModel
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

@Suite struct ReadStatusTests {
    @Test func watchSeesChangesAndEndsQuietlyOnAnInterrupt() async throws {
        try await Harness.withCluster { harness in
            var seen: [ClusterStatus] = []
            try await Interrupt.$current.withValue(harness.interrupt) {
                try await ReadStatus(harness.context).watch("demo", every: .seconds(5)) { status in
                    seen.append(status)
                    harness.simulator.machine(Harness.worker) { $0.record.status = .stopped }
                    if seen.count == 2 { harness.interrupt.request() }
                    return seen.count < 5
                }
            }
            try #require(seen.map(\.health) == [.healthy, .unhealthy])
            #expect(seen[1].time.timeIntervalSince(seen[0].time) >= 5)
            #expect(seen[1].pending == [PendingChange(command: "update", summary: "start 1 machine in nodes", machines: [Harness.worker])])
        }
    }

    @Test func watchEndsWhenNothingCanBeShown() async throws {
        try await Harness.withCluster { harness in
            var rounds = 0
            try await ReadStatus(harness.context).watch("demo", every: .seconds(5)) { _ in
                rounds += 1
                return rounds < 2
            }
            #expect(rounds == 2)
            try await expectError(.notFound) { try await ReadStatus(harness.context).watch("none", every: .seconds(5)) { _ in true } }
        }
    }

    @Test func unreachableCloudLeavesWhatTheStoreKnows() async throws {
        try await Harness.withCluster { harness in
            var context = harness.context
            context.infrastructure = { _ in throw SlipwayError(.unreachable, doing: "asking the cloud", cause: "no answer") }
            let status = try await ReadStatus(context)("demo")
            #expect(status.health == .unknown && status.failure?.code == .unreachable)
            #expect(status.machines.map(\.status) == ["unknown", "unknown"] && status.runs.map(\.outcome) == [.succeeded])
        }
    }

    @Test func machinesGetAgeReleaseAndReadinessFromTheirNodes() throws {
        var state = ClusterState(lineage: "l", uid: "0011aabb", desired: Fixtures.cluster(workers: 5))
        for ordinal in 8...12 { state.apply(.machineIntended(Fixtures.machine(.worker, ordinal))) }
        let ready = [NodeObservation.Condition(type: "Ready", status: "True")]
        let nodes = [
            NodeObservation(name: "demo-nodes-a-8", conditions: ready, kubeletVersion: "v1.19.7"),
            NodeObservation(name: "demo-nodes-a-9", unschedulable: true, conditions: ready),
            NodeObservation(name: "demo-nodes-a-10", unschedulable: true),
            NodeObservation(name: "demo-nodes-a-11", taints: [DesiredNode.startupTaint], conditions: ready),
        ]
        let leases: JSONValue = [
            "items": [
                ["metadata": ["name": "demo-nodes-a-8", "creationTimestamp": "2027-01-15T08:00:00Z"]],
                ["metadata": ["name": "demo-nodes-a-9", "creationTimestamp": "never"]],
            ]
        ]
        let machines = Inspect.machines(of: state, records: [], nodes: .init(nodes: nodes, joinTimes: NodeLeases.joinTimes(in: leases)))
        #expect(machines.map(\.name) == (8...12).map { "demo-nodes-a-\($0)" })
        #expect(machines.map(\.node) == [.ready, .cordoned, .notReady, .joining, .missing])
        #expect(machines.prefix(2).map(\.kubernetesVersion) == ["1.19.7", "1.20.2"])
        #expect(machines.prefix(2).map(\.joined) == [Date(timeIntervalSince1970: 1_800_000_000), nil])
    }
}
