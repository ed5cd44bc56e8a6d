import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import SimulatedCloud

/// Tests that simulated pods take time to terminate and to start.
@Suite struct SimulatedPodsTests {
    private static let web = "/apis/apps/v1/namespaces/default/replicasets/web"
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
        #expect(network.controller(at: Self.web)?["status"]?["availableReplicas"] == 1)
        try await pass(10, in: &network)
        #expect(network.pods.count == 2 && network.pods.allSatisfy { $0.isReady && $0.node == "b" })
        #expect(network.controller(at: Self.web)?["status"]?["availableReplicas"] == 2)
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

    @Test func statefulPodReturnsUnderItsNameOnceTheOldOneIsGone() async throws {
        var (network, workload) = (network(), Simulator.Workload("db", kind: .statefulSet))
        workload.stopSeconds = 45
        network.deploy(workload)
        let old = network.pods(of: workload.application)[0]
        #expect(network.evict(old, moment) == .accepted)
        try await pass(40, in: &network)
        #expect(network.pods.filter { $0.name == "db-0" }.map(\.uid) == [old.uid])
        for _ in 1...2 { try await pass(5, in: &network) }
        let new = try #require(network.pods.first { $0.name == "db-0" })
        #expect(new.uid != old.uid && new.isReady && new.traits?.created == Int(clock.now.timeIntervalSince1970) - 5)
    }

    @Test func daemonSetFollowsAdmittedNodes() async throws {
        var (network, workload) = (network(), Simulator.Workload("proxy", kind: .daemonSet))
        workload.annotations = ["a": "b"]
        (network.nodes[0].unschedulable, network.nodes[1].taints) = (true, [DesiredNode.startupTaint])
        network.deploy(workload)
        let path = try #require(workload.application.path)
        #expect(network.controller(at: path)?["status"] == ["desiredNumberScheduled": 1, "numberReady": 1, "numberAvailable": 1])
        #expect(network.controller(at: path)?["metadata"]?["annotations"] == ["a": "b"])
        network.nodes[1].taints = [DesiredNode.leavingTaint]
        for _ in 1...2 { try await pass(5, in: &network) }
        #expect(network.pods(of: workload.application).filter(\.isReady).map(\.node) == ["a", "b"])
    }

    @Test func newPodWaitsUntilItCanStart() async throws {
        var network = network()
        let application = WorkloadShape.cannotStart.workload.application
        network.deploy(.cannotStart)
        network.beginTermination(of: network.pods(of: application)[0], moment)
        for _ in 1...2 { try await pass(30, in: &network) }
        #expect(network.pods(of: application).last?.waiting?.hasPrefix("CreateContainerConfigError") == true)
        network.workloads[application.name]?.canStart = true
        try await pass(1, in: &network)
        #expect(network.pods(of: application).map(\.isReady) == [true, true])
    }

    @Test func replacementsKeepAnApplicationHalfReady() async throws {
        var network = network()
        let application = WorkloadShape.halfReady.workload.application
        network.deploy(.halfReady)
        for pod in network.pods(of: application) { network.beginTermination(of: pod, moment) }
        for _ in 1...2 { try await pass(30, in: &network) }
        #expect(network.pods(of: application).map(\.isReady) == [true, true, false, false])
    }

    @Test func podsRestartWithTheirMachine() async throws {
        var network = network()
        network.runPods(moment) { PodHost(isUp: $0 != "a") }
        try await pass(60, in: &network)
        #expect(network.pods.map(\.isReady) == [false, true])
        try await pass(5, in: &network)
        #expect(network.pods.map(\.isReady) == [true, true])
    }

    @Test func taintEndsPodsPastTheirBudget() {
        var network = network()
        for index in network.nodes.indices { network.nodes[index].taints = [Taint(key: "x", effect: .noExecute)] }
        network.runPods(moment)
        #expect(network.pods.map(\.isEnding) == [true, true, false, false] && network.pods.map(\.node) == ["a", "b", nil, nil])
    }

    @Test func podsBeyondTheLimitFailAndStayUnscheduled() {
        var network = network()
        network.deploy("late", replicas: 2)
        network.runPods(moment) { _ in PodHost(maxPods: 1) }
        #expect(network.pods.map(\.phase) == ["Running", "Running", "Failed", "Failed", "Pending", "Pending"])
        #expect(network.pods.suffix(2).allSatisfy { $0.node == nil })
    }
}
