import ClusterModel
import Planning
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

/// A consent in a saved plan covers only what its reviewer could see.
@Suite struct SavedConsentTests {
    /// What appears on the only node of the pool `nodes`, with the text that names it in a refusal.
    enum Arrival: String, CaseIterable {
        case emptyDir = "has emptyDir volumes"
        case barePod = "the pod default/bare has no controller"
        case volume = "the volume of claim default/data is on the disk of demo-nodes-a-1"
        case budget = "PodDisruptionBudget default/web may be overridden"
        case application = "Deployment default/web may lose its last ready pod"

        var consents: Consents {
            var consents = Consents(timeout: Seconds(30))
            switch self {
            case .emptyDir: consents.deletesEmptyDirData = true
            case .barePod: consents.deletesUnmanagedPods = true
            case .volume: consents.deletesVolumes = true
            case .budget, .application: consents.isForced = true
            }
            return consents
        }

        func add(to network: inout Simulator.Network) {
            switch self {
            case .emptyDir:
                network.deploy(Simulator.Workload("web"), on: [Harness.worker])
                for index in network.pods.indices { network.pods[index].usesEmptyDir = true }
            case .barePod:
                network.pods.append(
                    PodObservation(
                        namespace: "default", name: "bare", uid: "bare", node: Harness.worker, phase: "Running", isReady: true, podIP: nil,
                        labels: [:]))
            case .volume:
                network.boundVolumes = [BoundVolume(namespace: "default", claim: "data", nodes: [Harness.worker], isOfMachine: true)]
            case .budget: network.deploy(Simulator.Workload("web", replicas: 1), on: [Harness.worker], minAvailable: 1)
            case .application: network.deploy(Simulator.Workload("web"), on: [Harness.worker])
            }
        }
    }

    private static func spec(_ change: (inout PoolSpec) -> Void = { _ in }) -> Cluster {
        var cluster = Fixtures.cluster()
        cluster.spec.pools.append(cluster.spec.pools[0])
        cluster.spec.pools[1].name = "other"
        change(&cluster.spec.pools[0])
        return cluster
    }

    private static let created = CreatedCluster(spec()) { harness in harness.simulator.network(try await harness.uid) { $0.pods = [] } }

    private func expectNewReview(of arrival: Arrival, towards spec: Cluster) async throws {
        try await Self.created.copy { harness in
            let apply = ApplyPlan(harness.context)
            let early = try await apply.plan("demo", spec: spec, consents: arrival.consents)
            harness.simulator.network(try await harness.uid) { arrival.add(to: &$0) }
            harness.simulator.changes.clear()
            let error = try await expectError(.refused) { _ = try await apply(early, yes: true) { _ in } }
            #expect(error.cause.contains("losses that it didn't show") && error.cause.contains(arrival.rawValue), "\(error)")
            #expect(harness.simulator.changes.all.isEmpty)

            let late = try await apply.plan("demo", spec: spec, consents: arrival.consents)
            #expect(try await apply(late, yes: true) { _ in }.report != nil)
        }
    }

    @Test(arguments: Arrival.allCases) func drainOfALaterArrivalNeedsANewReview(arrival: Arrival) async throws {
        try await expectNewReview(of: arrival, towards: Self.spec { $0.count = 0 })
    }

    @Test(arguments: [Arrival.emptyDir, .barePod]) func taintOnALaterArrivalNeedsANewReview(arrival: Arrival) async throws {
        try await expectNewReview(of: arrival, towards: Self.spec { $0.taints = [Taint(key: "dedicated", value: "x", effect: .noExecute)] })
    }

    @Test func replacedPodsAndPodsOnOtherNodesNeedNoNewReview() async throws {
        try await Self.created.copy { harness in
            let uid = try await harness.uid
            harness.simulator.network(uid) { Arrival.emptyDir.add(to: &$0) }
            var consents = Arrival.emptyDir.consents
            consents.isForced = true
            let file = try await ApplyPlan(harness.context).plan("demo", spec: Self.spec { $0.count = 0 }, consents: consents)
            harness.simulator.network(uid) { network in
                network.deploy(Simulator.Workload("api"), on: ["demo-other-a-1"], minAvailable: 2)
                for index in network.pods.indices {
                    network.pods[index].name += "-new"
                    network.pods[index].usesEmptyDir = true
                }
            }
            _ = try await ApplyPlan(harness.context)(file, yes: true) { _ in }
            #expect(try await harness.state().machines[Harness.worker] == nil)
        }
    }
}
