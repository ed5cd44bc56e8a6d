import ClusterModel
import Synchronization
import TestSupport
import Testing

@testable import Drivers

@Suite struct SchedulingRetryTests {
    private static let web = Application(namespace: "shop", kind: "StatefulSet", name: "web", apiVersion: "apps/v1")
    private static let spread = "2 node(s) didn't match pod topology spread constraints"

    private static func pod(_ name: String, unschedulable: String? = nil) -> PodObservation {
        let isRunning = unschedulable == nil
        var pod = PodObservation(
            namespace: "shop", name: name, uid: name, node: isRunning ? "other" : nil, phase: isRunning ? "Running" : "Pending",
            isReady: isRunning, podIP: nil, labels: [:], controller: .init(kind: "StatefulSet", name: "web"))
        var rules = SchedulingRules()
        rules.spread = [.init(.init(topologyKey: "kubernetes.io/hostname", selector: LabelSelector(), namespaces: nil), maxSkew: 1)]
        pod.traits = .init()
        pod.traits?.rules = rules
        pod.details = .init(unschedulable: unschedulable)
        return pod
    }

    /// Waits for `web-1`, which the scheduler looks at only when it is created.
    /// - Parameter evictions: the number of evictions after which it finds a node.
    /// - Returns: whether the wait succeeded, and the evictions that it asked for.
    private func wait(for reason: String = spread, evictions: Int = 1, isNodeDeleted: Bool = true, isForbidden: Bool = false)
        async throws -> (succeeded: Bool, evicted: [String])
    {
        let left = Mutex(evictions)
        let cluster = FakeClusterAccess { stubs in
            stubs.nodes = { isNodeDeleted ? [] : [NodeObservation(name: "old", conditions: [])] }
            stubs.get = { _ in ["spec": ["replicas": 2]] }
            stubs.pods = { _ in [Self.pod("web-0"), Self.pod("web-1", unschedulable: left.withLock { $0 > 0 } ? reason : nil)] }
            stubs.evict = { _ in
                if isForbidden { throw SlipwayError(.failed, doing: "evicting", cause: "a webhook denied the request") }
                left.withLock { $0 -= 1 }
                return .accepted
            }
        }
        let harness = StepHarness()
        let wait = ApplicationWait(node: "old", state: harness.state, cluster: cluster, context: harness.context, kubelets: nil)
        var succeeded = true
        do {
            try await wait.until("waiting") {
                let status = try #require(try await ApplicationStatus.read(Self.web, from: cluster))
                return status.ready == 2 ? nil : .pods(status, "1 of 2 pods are ready", isProgressing: false)
            }
        } catch let error as SlipwayError where error.code == .refused {
            #expect(error.cause.contains(reason))
            succeeded = false
        }
        return (succeeded, cluster.log.all.filter { $0.hasPrefix("api.evict") })
    }

    @Test(arguments: [1, 2]) func pendingPodIsReplacedUntilItFindsANode(evictions: Int) async throws {
        let (succeeded, evicted) = try await wait(evictions: evictions)
        #expect(succeeded && evicted == Array(repeating: "api.evict web-1", count: evictions))
    }

    @Test func podStaysWhileTheNodeExists() async throws {
        let (succeeded, evicted) = try await wait(isNodeDeleted: false)
        #expect(!succeeded && evicted.isEmpty)
    }

    @Test func podWithoutRoomStays() async throws {
        let (succeeded, evicted) = try await wait(for: "3 Insufficient memory")
        #expect(!succeeded && evicted.isEmpty)
    }

    @Test func forbiddenEvictionIsRetriedOnceAMinuteUntilTheTimeout() async throws {
        let (succeeded, evicted) = try await wait(isForbidden: true)
        #expect(!succeeded && evicted.count == 5)
    }
}
