import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Drivers

/// Tests how long a drain waits for the pods that it has moved.
@Suite struct MovedPodsTests {
    /// A scheduled pod may be pulling its image over a slow link, so it gets more time than an unschedulable one.
    @Test(arguments: [("demo-nodes-2", true), (nil, false)]) func scheduledPodGetsMoreTimeToStart(node: String?, isDone: Bool) async throws
    {
        let harness = StepHarness(Fixtures.state([]))
        let start = harness.clock.now
        let controller = PodObservation.Controller(kind: "ReplicaSet", name: "web")
        let access = FakeClusterAccess(log: harness.log) { stubs in
            stubs.get = { _ in
                let isReady = harness.clock.now.timeIntervalSince(start) > 700
                return ["kind": "ReplicaSet", "spec": ["replicas": 1], "status": ["availableReplicas": isReady ? 1 : 0]]
            }
            stubs.pods = { _ in
                [
                    PodObservation(
                        namespace: "shop", name: "web-2", uid: "web-2", node: node, phase: "Pending", isReady: false, podIP: nil,
                        labels: [:],
                        controller: controller)
                ]
            }
            stubs.events = { _, _ in [] }
        }
        let secretsCache = try Sample.secretsCache()
        let driver = ClusterDriver(
            api: APIConnection(secretsCache: secretsCache, run: harness.clock.context, connect: { _ in access }),
            machines: MachineLogin(hosts: FakeHosts(log: harness.log), secretsCache: secretsCache))
        let moved = [MovedPods(namespace: "shop", controller: controller, ready: 1)]
        guard !isDone else { return try await driver.waitForPods(moved, state: Fixtures.state, cluster: access, context: harness.context) }
        let error = try await expectError(.refused) {
            try await driver.waitForPods(moved, state: Fixtures.state, cluster: access, context: harness.context)
        }
        #expect(error.cause.hasPrefix("0 of 1 pods of shop/web are ready"))
    }
}
