import ClusterModel
import Planning
import Synchronization
import TestSupport
import Testing

@testable import Drivers

@Suite struct ReservingTests {
    private static func pod(_ name: String, on node: String, isReady: Bool = true) -> PodObservation {
        PodObservation(
            namespace: "shop", name: name, uid: name, node: node, phase: "Running", isReady: isReady, podIP: nil, labels: [:],
            controller: .init(kind: "ReplicaSet", name: "web"))
    }

    @Test func podThatRecoversBetweenTwoReadsIsNotTakenForDown() async throws {
        let cluster = FakeClusterAccess { stubs in
            stubs.get = { _ in ["spec": ["replicas": 1]] }
            stubs.pods = { _ in [Self.pod("web-1", on: "a")] }
        }
        let stale = Self.pod("web-1", on: "a", isReady: false)
        let application = try #require(stale.application)
        let status = try #require(try await ApplicationStatus.read(application, from: cluster))
        let plan = Plan(intent: .roll, cluster: StepHarness().state.identity, steps: [])
        let applications = try #require(ApplicationGuard(for: plan, seen: nil, baseline: nil, consents: Consents()))
        #expect(applications.isInterrupted(stale, status))
    }

    @Test func podThatBecomesReadyAfterTheCordonWaitsForTheOtherNode() async throws {
        let (first, late) = (Self.pod("web-1", on: "a"), Self.pod("web-2", on: "b"))
        let starting = Self.pod("web-2", on: "b", isReady: false)
        let pods = Mutex([first, starting])
        let cluster = FakeClusterAccess { stubs in
            stubs.get = { _ in ["spec": ["replicas": 2]] }
            stubs.pods = { _ in pods.withLock { $0 } }
        }
        let harness = StepHarness()
        func wait(on node: String) -> ApplicationWait {
            ApplicationWait(node: node, state: harness.state, cluster: cluster, context: harness.context, kubelets: nil)
        }
        let plan = Plan(intent: .roll, cluster: harness.state.identity, steps: [])
        let applications = try #require(ApplicationGuard(for: plan, seen: nil, baseline: nil, consents: Consents()))
        try await applications.reserve([starting], for: .drain, wait(on: "b"))
        pods.withLock { $0 = [first, late] }
        try await applications.reserve([first], for: .drain, wait(on: "a"))

        #expect(try await applications.verdict(on: [late], wait(on: "b")).held.count == 1)
        #expect(try await applications.verdict(on: [first], wait(on: "a")).held.isEmpty)
        pods.withLock { $0 = [late] }
        #expect(try await applications.verdict(on: [late], wait(on: "b")).held.count == 1)
        pods.withLock { $0 = [late, Self.pod("web-3", on: "c")] }
        #expect(try await applications.verdict(on: [late], wait(on: "b")).held.isEmpty)
    }
}
