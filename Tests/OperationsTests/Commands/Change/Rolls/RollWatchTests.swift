import ClusterModel
import Engine
import Operations
import SimulatedCloud
import TestSupport
import Testing

/// How a running roll reacts to changes on other nodes.
@Suite struct RollWatchTests {
    private static func cluster(_ type: String = "local.small", strategy: UpdateStrategy = .replace) -> Cluster {
        var cluster = Fixtures.cluster(workers: 5)
        cluster.spec.pools[0].instanceType = type
        cluster.spec.pools[0].update.strategy = strategy
        return cluster
    }

    private static let created = CreatedCluster(cluster())

    private func roll(_ harness: Harness, _ strategy: UpdateStrategy) async throws {
        _ = try await RollCluster(harness.context)("demo", spec: Self.cluster("local.medium", strategy: strategy), yes: true) { _ in }
    }

    @Test func nodeFailingBetweenCordonsStopsRoll() async throws {
        try await Self.created.copy { harness in
            let cluster = try await harness.state().identity
            let failure = await #expect(throws: RunFailure.self) {
                var context = harness.context
                // Stop the machine through the cloud, so that the change arrives through the watch instead of a new list.
                context.approve = { question in
                    if question.contains("demo-nodes-a-2") { try? await harness.simulator.stopMachine(cluster, name: "demo-nodes-a-5") }
                    return true
                }
                harness.simulator.monitor?.allow(.drainFirst)
                _ = try await RollCluster(context)("demo", spec: Self.cluster("local.medium", strategy: .inPlace), yes: true) { _ in }
            }
            #expect(failure?.report.errors.map(\.cause) == ["fewer than 4 other nodes of pool 'nodes' are ready to take pods"])
            #expect(failure?.report.errors.map(\.hint) == ["fix demo-nodes-a-5 first: slipway validate cluster demo"])
            #expect(harness.simulator.changes.all("resizeMachine").count == 1)
        }
    }

    @Test func nodeThatRecoversDoesNotWaitForACordonedOneThatGoesLater() async throws {
        try await Self.created.copy { harness in
            let uid = try await harness.uid
            var cluster = Self.cluster("local.medium")
            cluster.spec.pools[0].update.maxSurge = .count(0)
            cluster.spec.pools[0].update.maxUnavailable = .count(1)
            harness.simulator.machine("demo-nodes-a-2") { $0.services[.kubelet] = .failed }
            harness.simulator.network(uid) { network in
                for index in network.nodes.indices where network.nodes[index].name == "demo-nodes-a-3" {
                    network.nodes[index].unschedulable = true
                }
            }
            _ = try await RollCluster(harness.context)("demo", spec: cluster, yes: true) { _ in
                harness.simulator.machine("demo-nodes-a-2") { $0.services[.kubelet] = .active }
            }
            let workers = try await harness.state().machines.values.filter { $0.role == .worker }
            #expect(workers.map(\.instanceType) == Array(repeating: "local.medium", count: 5))
            #expect(harness.events.all.contains { $0.message.hasSuffix("planning again") })
        }
    }

    @Test(arguments: [UpdateStrategy.replace, .inPlace])
    func applicationOnOneNodeKeepsAReadyPod(_ strategy: UpdateStrategy) async throws {
        try await Self.created.copy { harness in
            harness.simulator.network(try await harness.uid) { network in
                for index in network.pods.indices { network.pods[index].node = Harness.worker }
            }
            harness.simulator.fail { [simulator = harness.simulator] call, isDone in
                if isDone, call.hasPrefix("api evict") {
                    #expect(simulator.with { $0.networks.values.flatMap(\.pods) }.contains { $0.isReady })
                }
                return nil
            }
            try await roll(harness, strategy)
            #expect(harness.simulator.changes.all("api evict").count >= 2)
        }
    }
}
