import ClusterModel
import Foundation
import SimulatedCloud
import Synchronization
import TestSupport
import Testing

@testable import Drivers

/// Uses a pool of three nodes, two of which must stay available. The control plane node is ready too, but doesn't count.
@Suite struct CordonTests {
    private static let machines = [Fixtures.machine(.controlPlane)] + [1, 2, 3].map { Fixtures.machine(.worker, $0) }
    private static let second = "demo-nodes-a-2"

    private final class Nodes: Sendable {
        private let nodes: Mutex<[NodeObservation]>

        init(_ names: [String]) {
            nodes = Mutex(names.map { NodeObservation(name: $0, conditions: [.init(type: "Ready", status: "True")]) })
        }

        var all: [NodeObservation] { nodes.withLock { $0 } }
        var cordoned: [String] { all.filter(\.unschedulable).map(\.name) }

        func change(_ name: String, _ change: (inout NodeObservation) -> Void) {
            nodes.withLock { nodes in
                for index in nodes.indices where nodes[index].name == name { change(&nodes[index]) }
            }
        }
    }

    /// A reason why a node can't accept pods.
    enum Unavailability: CaseIterable, Sendable {
        case notReady, cordoned, starting
    }

    private let harness = StepHarness(Fixtures.state(CordonTests.machines))
    private let nodes = Nodes(CordonTests.machines.map(\.name))

    private func makeDriver() throws -> ClusterDriver {
        let secretsCache = try Sample.secretsCache()
        let access = FakeClusterAccess(log: harness.log) { [nodes] stubs in
            stubs.nodes = { nodes.all }
            stubs.patchNode = { name, patch in
                // Give a concurrent cordon time to count this node, in case cordons aren't serialized.
                try await Task.sleep(for: .milliseconds(20))
                nodes.change(name) { $0.merge(patch) }
                return nodes.all.first { $0.name == name }
            }
        }
        return ClusterDriver(
            api: APIConnection(secretsCache: secretsCache, run: harness.clock.context, connect: { _ in access }),
            machines: MachineLogin(hosts: FakeHosts(log: harness.log), secretsCache: secretsCache), applications: nil, kubelets: nil,
            webhooks: nil,
            problems: { _ in [] },
            blockers: { _, _ in [] })
    }

    private func cordon(_ name: String, by driver: ClusterDriver) async throws {
        let step = Sample.step(.node, name, .cluster(.cordonNode), guards: [.poolAvailable(pool: "nodes", least: 2)])
        _ = try await driver.perform(step, in: harness.context)
    }

    @Test(arguments: Unavailability.allCases) func cordonIsRefusedBelowPoolMinimum(_ reason: Unavailability) async throws {
        nodes.change(Self.second) { node in
            switch reason {
            case .notReady: node.conditions = [.init(type: "Ready", status: "Unknown")]
            case .cordoned: node.unschedulable = true
            case .starting: node.taints = [DesiredNode.startupTaint]
            }
        }
        let driver = try makeDriver()
        let error = try await expectError(.refused) { try await cordon(Sample.worker, by: driver) }
        #expect(error.cause == "fewer than 2 other nodes of pool 'nodes' are ready to take pods")
        #expect(harness.log.all("api.patchNode").isEmpty)
        #expect(error.isStalePlan == (reason == .cordoned), "another plan would remove the cordoned node first")
    }

    @Test func unavailableNodeCanAlwaysBeCordoned() async throws {
        for name in [Sample.worker, Self.second] {
            nodes.change(name) { $0.conditions = [.init(type: "Ready", status: "Unknown")] }
        }
        try await cordon(Sample.worker, by: try makeDriver())
        #expect(nodes.cordoned == [Sample.worker])
    }

    @Test func concurrentCordonsRespectPoolMinimum() async throws {
        let driver = try makeDriver()
        _ = try await expectError(.refused) {
            try await withThrowingTaskGroup(of: Void.self) { group in
                for name in [Sample.worker, Self.second] { group.addTask { try await cordon(name, by: driver) } }
                try await group.waitForAll()
            }
        }
        #expect(nodes.cordoned.count == 1)
    }
}
