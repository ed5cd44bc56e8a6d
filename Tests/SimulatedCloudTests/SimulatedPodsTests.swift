import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import SimulatedCloud

/// Tests that simulated pods take time to terminate and to start.
@Suite struct SimulatedPodsTests {
    private let clock = TestClock()
    private var moment: Moment { Moment(now: clock.now, conditions: .instant, random: SeededRandom(seed: 1)) }

    /// Returns a cluster with two nodes and two pods, one of which must stay available.
    private func network() -> Simulator.Network {
        var network = Simulator.Network(
            cluster: ClusterIdentity(name: "demo", uid: "0011aabb"), record: Fixtures.network, isUp: true, tags: [:])
        network.nodes = ["a", "b"].map { name in
            NodeObservation(name: name, conditions: [.init(type: "Ready", status: "True", message: "")])
        }
        network.deploy("web", replicas: 2, minAvailable: 1)
        return network
    }

    private func pass(_ seconds: Double, in network: inout Simulator.Network) async throws {
        try await clock.context.sleep(.seconds(seconds))
        network.runPods(moment)
    }

    @Test func evictedPodIsReplacedAfterADelay() async throws {
        var network = network()
        #expect(network.pods.map(\.node) == ["a", "b"] && network.pods.allSatisfy(\.isReady))
        #expect(network.currentBudgets[0].disruptionsAllowed == 1)
        let evicted = network.pods[0]
        network.nodes[0].unschedulable = true
        network.beginTermination(of: evicted, moment)
        try await pass(1, in: &network)
        #expect(network.pods.count == 3 && network.pods.count(where: \.isReady) == 1 && network.pods[0].isEnding)
        #expect(network.currentBudgets[0].disruptionsAllowed == 0)
        #expect(network.replicaSet("web")?["status"]?["availableReplicas"] == 1)
        try await pass(10, in: &network)
        #expect(network.pods.count == 2 && network.pods.allSatisfy { $0.isReady && $0.node == "b" })
        #expect(network.replicaSet("web")?["status"]?["availableReplicas"] == 2)
    }

    @Test func podOnADeadKubeletStaysTerminatingUntilDeleted() async throws {
        var network = network()
        network.nodes[0].conditions = [.init(type: "Ready", status: "Unknown", message: "")]
        let pod = network.pods[0]
        network.beginTermination(of: pod, moment)
        try await pass(60, in: &network)
        #expect(network.pods.contains { $0.uid == pod.uid && $0.isEnding })
        network.end(pod, moment)
        try await pass(60, in: &network)
        #expect(network.pods.count == 2 && network.pods.allSatisfy { $0.isReady && $0.node == "b" })
    }
}
