import ClusterModel
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import Drivers

/// Tests how workloads wait for a pod network that the user's manifests install.
@Suite struct PodNetworkWaitTests {
    private let store = ObjectStore()

    /// An application that is ready as soon as it is checked.
    private static let application: JSONValue = [
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": ["name": "web", "namespace": "shop"], "spec": ["replicas": 0],
    ]

    private static var agent: JSONValue {
        let pod: JSONValue = ["hostNetwork": true, "volumes": [["name": "cni", "hostPath": ["path": "/etc/cni/net.d"]]]]
        return [
            "apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": ["name": "agent", "namespace": "kube-system"],
            "spec": ["template": ["spec": pod]],
            "status": ["desiredNumberScheduled": 1, "updatedNumberScheduled": 1, "numberAvailable": 1],
        ]
    }

    private static func node(ready: Bool) -> NodeObservation {
        let condition = NodeObservation.Condition(type: "Ready", status: ready ? "True" : "False", message: "cni plugin not initialized")
        return NodeObservation(name: "a", conditions: [condition])
    }

    private func runAgentPod(_ change: (inout PodObservation) -> Void) {
        var pod = PodObservation(
            namespace: "kube-system", name: "agent-x", uid: "agent", node: "a", phase: "Pending", isReady: false, podIP: nil, labels: [:],
            controller: .init(kind: "DaemonSet", name: "agent"))
        pod.details = .init(usesHostNetwork: true)
        change(&pod)
        let pods = [pod]
        store.pods.withLock { $0 = pods }
    }

    /// - Parameter seconds: The time after which the node is ready, or nil for never.
    private func wait(for object: JSONValue, networkAfter seconds: Double? = nil) async throws {
        var state = Fixtures.state([])
        state.desired.spec.network.provider = .other
        let harness = StepHarness(state)
        let (run, secretsCache) = (harness.clock.context, try Sample.secretsCache())
        let readyAt = seconds.map { run.now().addingTimeInterval($0) } ?? .distantFuture
        let access = FakeClusterAccess { [store] stubs in
            stubs.getObject = { _ in object }
            stubs.pods = { _ in store.pods.withLock { $0 } }
            stubs.log = { _ in ["no route to the API"] }
            stubs.nodes = { [Self.node(ready: run.now() >= readyAt)] }
        }
        let driver = AddonDriver(api: APIConnection(secretsCache: secretsCache, run: run, connect: { _ in access }))
        try await driver.waitUntilServing(object, state: state, cluster: access, context: harness.context)
    }

    @Test func applicationWaitsWhileTheNetworkPullsItsImages() async throws {
        runAgentPod { _ in }
        try await wait(for: Self.application, networkAfter: 400)
    }

    @Test func missingNetworkIsNamed() async throws {
        let error = try await expectError(.failed) { try await wait(for: Self.application) }
        #expect(error.cause == "no node is ready, and no pod runs that could install a network")
    }

    @Test func crashOfTheNetworkIsReportedWithItsLog() async throws {
        runAgentPod { $0.crash = .init(container: "agent", exitCode: 1) }
        let error = try await expectError(.failed) { try await wait(for: Self.application) }
        #expect(error.cause.hasSuffix("container agent of kube-system/agent-x exited with code 1"))
        #expect(error.log == ["no route to the API"])
    }

    @Test func networkWhosePodsConnectNothingFails() async throws {
        runAgentPod { $0.isReady = true }
        let error = try await expectError(.failed) { try await wait(for: Self.agent) }
        #expect(error.cause == "no node is ready, and kubelet reports: cni plugin not initialized")
        #expect(error.hint?.hasSuffix("logs --namespace kube-system agent-x --all-containers") == true)
    }
}
