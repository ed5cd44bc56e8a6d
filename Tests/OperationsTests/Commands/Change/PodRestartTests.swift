import ClusterModel
import Foundation
import Planning
import Synchronization
import TestSupport
import Testing

@testable import Operations

/// Restarting the pods of a machine that is not replaced.
@Suite struct PodRestartTests {
    private func pod(_ name: String, controller: String?) -> PodObservation {
        PodObservation(
            namespace: "default", name: name, uid: name, node: "a", phase: "Running", isReady: true, podIP: nil, labels: [:],
            controller: controller.map { .init(kind: "ReplicaSet", name: $0) })
    }

    /// This holds even with the override that lets a drain delete unmanaged pods.
    @Test func unmanagedPodIsKeptAndNotWaitedFor() async throws {
        let evicted = Mutex<[String]>([])
        let api = FakeClusterAccess { answers in
            answers.podsOnNode = { _ in [pod("bare", controller: nil), pod("web-1", controller: "web")] }
            answers.pods = { _ in
                [pod("bare", controller: nil), pod(evicted.withLock { $0.isEmpty } ? "web-1" : "web-2", controller: "web")]
            }
            answers.evict = { pod in
                evicted.withLock { $0.append(pod.name) }
                return .accepted
            }
        }
        let clock = TestClock()
        let start = clock.now
        let left = try await PodRestart(api: api, run: clock.context, drain: DrainOverrides(deletesUnmanagedPods: true), say: { _ in })(
            on: "a")
        #expect(left.map(\.name) == ["bare"] && evicted.withLock { $0 } == ["web-1"])
        #expect(clock.now.timeIntervalSince(start) < 10)
    }
}
