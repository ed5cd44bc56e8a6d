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

    @Test(arguments: [false, true]) func failedReplacementStopsThisRunAndTheNext(skipsPodWait: Bool) async throws {
        let pods = Mutex([pod("web-1", controller: "web"), pod("web-2", controller: "web")])
        let api = FakeClusterAccess { answers in
            answers.podsOnNode = { _ in pods.withLock { $0.filter(\.isReady) } }
            answers.pods = { _ in pods.withLock { $0 } }
            answers.evict = { old in
                var replacement = pod("new-\(old.name)", controller: "web")
                replacement.isReady = false
                pods.withLock { [replacement] in $0 = $0.filter { $0.uid != old.uid } + [replacement] }
                return .accepted
            }
        }
        var consents = Consents()
        consents.skipsPodWait = skipsPodWait
        let restart = PodRestart(api: api, run: TestClock().context, consents: consents, say: { _ in })
        for _ in 1...2 {
            let succeeded = (try? await restart(on: "a")) != nil
            #expect(succeeded == skipsPodWait)
        }
        let ready = pods.withLock { $0.filter(\.isReady).map(\.name) }
        #expect(ready == (skipsPodWait ? [] : ["web-2"]))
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
        let left = try await PodRestart(api: api, run: clock.context, consents: Consents(deletesUnmanagedPods: true), say: { _ in })(
            on: "a")
        #expect(left.map(\.name) == ["bare"] && evicted.withLock { $0 } == ["web-1"])
        #expect(clock.now.timeIntervalSince(start) < 10)
    }
}
