import ClusterModel
import Foundation
import SimulatedCloud
import Synchronization
import TestSupport
import Testing

@testable import Drivers

/// Tests draining one node against an in-memory API.
@Suite struct NodeDrainTests {
    private let harness = StepHarness(Fixtures.state([Fixtures.machine(.controlPlane), Fixtures.machine(.worker)]))

    /// The pods on the node.
    private final class Pods: Sendable {
        private let pods: Mutex<[PodObservation]>
        init(_ pods: [PodObservation]) { self.pods = Mutex(pods) }
        var all: [PodObservation] { pods.withLock { $0 } }
        func remove(_ pod: PodObservation) { pods.withLock { $0.removeAll { $0.uid == pod.uid } } }
    }

    /// The Node object.
    private final class Node: Sendable {
        private let node = Mutex(NodeObservation(name: Sample.worker, conditions: [.init(type: "Ready", status: "True")]))
        var value: NodeObservation { node.withLock { $0 } }
        func change(_ change: (inout NodeObservation) -> Void) { node.withLock { change(&$0) } }
    }
    private let node = Node()

    private static func pod(_ name: String) -> PodObservation {
        PodObservation(
            namespace: "shop", name: name, uid: name, node: Sample.worker, phase: "Running", isReady: true, podIP: nil, labels: [:],
            controller: .init(kind: "ReplicaSet", name: "web"))
    }

    private func drain(
        _ pods: Pods, _ options: DrainOptions, _ prepare: (inout FakeClusterAccess.Stubs) -> Void
    ) async throws {
        let secretsCache = try Sample.secretsCache()
        let access = FakeClusterAccess(log: harness.log) { [node] stubs in
            stubs.nodes = { [node.value] }
            stubs.patchNode = { _, patch in
                node.change { $0.merge(patch) }
                return node.value
            }
            stubs.boundVolumes = { _ in [] }
            stubs.getObject = { _ in nil }
            stubs.disruptionBudgets = { [] }
            stubs.podsOnNode = { _ in pods.all }
            stubs.evict = { pod in
                pods.remove(pod)
                return .accepted
            }
            prepare(&stubs)
        }
        let driver = ClusterDriver(
            api: APIConnection(secretsCache: secretsCache, run: harness.clock.context, connect: { _ in access }),
            machines: MachineLogin(hosts: FakeHosts(log: harness.log), secretsCache: secretsCache), applications: nil, kubelets: nil,
            webhooks: nil,
            problems: { _ in [] },
            blockers: { _, _ in [] })
        _ = try await driver.perform(Sample.step(.node, Sample.worker, .cluster(.drainNode(options: options))), in: harness.context)
    }

    @Test func brokenWebhookIsReportedAndDoesNotBlockOtherPods() async throws {
        let pods = Pods([Self.pod("web-1"), Self.pod("web-2")])
        let answer = #"the API answered 500 (InternalError): failed calling webhook "guard.example.com": connection refused"#
        let error = try await expectError(.refused) {
            try await drain(pods, DrainOptions(timeout: Seconds(60))) { stubs in
                stubs.evict = { pod in
                    if pod.name == "web-1" { throw Sample.transient(answer) }
                    pods.remove(pod)
                    return .accepted
                }
            }
        }
        #expect(error.cause.contains("the pod shop/web-1 cannot be evicted: \(answer)"), "\(error)")
        #expect(pods.all.map(\.name) == ["web-1"])
        #expect(harness.log.all("api.evict web-1").count <= 13, "the eviction is retried every five seconds")
    }

    /// A volume that never detaches doesn't block the drain forever.
    @Test(arguments: [3, 1000]) func drainWaitsForVolumesToDetach(polls: Int) async throws {
        let pods = Pods([Self.pod("db-0")])
        let queries = Mutex(0)
        let start = harness.clock.now
        try await drain(pods, DrainOptions(timeout: Seconds(60))) { stubs in
            stubs.get = { path in
                #expect(pods.all.isEmpty && path == "/api/v1/nodes/\(Sample.worker)")
                let count = queries.withLock { count in
                    count += 1
                    return count
                }
                return ["status": ["volumesAttached": count < polls ? [["name": "kubernetes.io/csi/disks^1"]] : []]]
            }
        }
        let time = harness.clock.now.timeIntervalSince(start)
        #expect(polls == 3 ? queries.withLock { $0 } == 3 : (120...130).contains(time), "\(time)")
    }
}
