import ClusterModel
import Engine
import Foundation
import StateStore
import Synchronization
import TestSupport
import Testing

@testable import Operations

/// A session that loses its lock when the test calls `lose()`.
final class LeasedSession: StateSession {
    let cluster = "demo"
    let owner = LockInfo.current(operation: "test", version: "0")
    let leaseLength: Duration?
    private let status = Mutex((isHeld: true, asked: [Duration]()))

    init(lease: Duration?, state: ClusterState? = nil) { (leaseLength, self.state) = (lease, state) }

    func lose() { status.withLock { $0.isHeld = false } }
    var asked: [Duration] { status.withLock { $0.asked } }

    func ensureHeld(for call: Duration) async throws {
        let isHeld = status.withLock { status in
            status.asked.append(call)
            return status.isHeld
        }
        guard isHeld else { throw SlipwayError(.tryAgain, doing: "holding the lock", cause: "it is lost") }
    }

    let state: ClusterState?
    var unfinishedSteps: [String] { [] }
    func create(_ initial: ClusterState) async throws { throw UnexpectedCall("create") }
    func rebuild(_ state: ClusterState, secrets: [String: Secret]) async throws -> KeyInfo { throw UnexpectedCall("rebuild") }
    func record(_ change: StateChange) async throws { throw UnexpectedCall("record") }
    func journal(_ mark: JournalMark) async throws { throw UnexpectedCall("journal") }
    func checkpoint() async throws { throw UnexpectedCall("checkpoint") }
    func prepareKey() async throws -> KeyInfo { throw UnexpectedCall("prepareKey") }
    func secrets() async throws -> [String: Secret]? { throw UnexpectedCall("secrets") }
    func saveSecrets(_ secrets: [String: Secret]) async throws -> KeyInfo { throw UnexpectedCall("saveSecrets") }
    func runLog(_ id: String) async throws -> any RunLog { throw UnexpectedCall("runLog") }
    func remove() async throws { throw UnexpectedCall("remove") }
    func release() async {}
    func abandon() async {}
}

@Suite struct FenceTests {
    private static let cluster = ClusterIdentity(name: "demo", uid: "0a1b2c3d")

    /// Returns every mutating call, with its name.
    private static func changes() throws -> [(String, @Sendable (Infrastructure) async throws -> Void)] {
        let cidr = try #require(IPv4CIDR("10.0.0.0/24"))
        let host = HostEndpoint(
            machine: "m", address: try #require(IPv4Address("10.0.0.1")), hostKeyFingerprint: "SHA256:x", identity: Secret("x"))
        let pod = PodObservation(namespace: "n", name: "p", uid: "u", node: nil, phase: "Running", isReady: true, podIP: nil, labels: [:])
        let endpoint = APIEndpoint(url: "https://x", authority: "", certificate: "", key: Secret(""))
        return [
            (
                "ensureNetwork",
                {
                    _ = try await $0.cloud.ensureNetwork(
                        NetworkRequest(cluster: cluster, cidr: nil, podCIDR: cidr, serviceCIDR: cidr, tags: [:]))
                }
            ),
            ("tagNetwork", { try await $0.cloud.tagNetwork(cluster, tags: [:]) }),
            ("deleteNetwork", { try await $0.cloud.deleteNetwork(cluster) }),
            ("deleteVolume", { try await $0.cloud.volumeService?.deleteVolume(cluster, id: "v") }),
            ("joinEndpoint", { try await $0.cloud.loadBalancerService?.joinEndpoint(cluster, machine: "m") }),
            ("leaveEndpoint", { try await $0.cloud.loadBalancerService?.leaveEndpoint(cluster, machine: "m") }),
            ("startMachine", { _ = try await $0.cloud.startMachine(cluster, name: "m") }),
            ("stopMachine", { try await $0.cloud.stopMachine(cluster, name: "m") }),
            ("resizeMachine", { try await $0.cloud.resizeMachine(cluster, name: "m", instanceType: "t") }),
            ("deleteMachine", { try await $0.cloud.deleteMachine(cluster, name: "m") }),
            ("setRoute", { try await $0.cloud.setRoute(cluster, podCIDR: cidr, machine: "m") }),
            ("deleteRoute", { try await $0.cloud.deleteRoute(cluster, podCIDR: cidr) }),
            ("run", { _ = try await $0.hosts.run(.login, on: host) }),
            ("upload", { try await $0.hosts.upload(.bytes([]), to: "/x", mode: 0o600, on: host, timeout: .seconds(600)) }),
            ("evict", { _ = try await $0.connect(endpoint).evict(pod) }),
            ("deletePod", { try await $0.connect(endpoint).deletePod(pod) }),
            ("patchNode", { _ = try await $0.connect(endpoint).patchNode("n", .null) }),
            ("deleteNode", { try await $0.connect(endpoint).deleteNode("n") }),
            ("apply", { try await $0.connect(endpoint).apply(.null) }),
        ]
    }

    private func infrastructure(_ log: CallLog) -> Infrastructure {
        Infrastructure(
            cloud: FakeCloud(log: log), hosts: FakeHosts(log: log), assets: { _, _ in throw UnexpectedCall("assets") },
            connect: { _ in FakeClusterAccess(log: log) })
    }

    @Test func mutatingCallsRequireLock() async throws {
        for (name, change) in try Self.changes() {
            let log = CallLog()
            let session = LeasedSession(lease: .seconds(90))
            let interrupt = Interrupt()
            let infrastructure = infrastructure(log).behind(Fence(session, interrupt: interrupt))
            // While the lock is held, the call reaches the fake, which throws because it expects no calls.
            await #expect(throws: UnexpectedCall.self, "\(name)") { try await change(infrastructure) }
            #expect(log.all.count == 1, "\(name)")
            #expect(session.asked.first.map { $0 >= .seconds(30) } == true, "\(name): the lease must cover the call")
            session.lose()
            let error = await #expect(throws: SlipwayError.self, "\(name)") { try await change(infrastructure) }
            #expect(error?.code == .tryAgain)
            #expect(log.all.count == 1, "\(name) went out without the lock")
            #expect(interrupt.isRequested, "\(name): nothing new is started")
        }
    }

    @Test func readsNeedNoLock() async throws {
        let log = CallLog()
        let session = LeasedSession(lease: .seconds(90))
        session.lose()
        let infrastructure = infrastructure(log).behind(Fence(session, interrupt: Interrupt()))
        await #expect(throws: UnexpectedCall.self) { try await infrastructure.cloud.observe(Self.cluster) }
        await #expect(throws: UnexpectedCall.self) { try await infrastructure.cloud.clusters() }
        await #expect(throws: UnexpectedCall.self) {
            try await infrastructure.connect(APIEndpoint(url: "https://x", authority: "", certificate: "", key: Secret(""))).nodes()
        }
        #expect(log.all.count == 3 && session.asked.isEmpty)
    }

    /// For example, a lease renewal fails during an upload that takes minutes.
    @Test func lostLockCancelsLongCall() async throws {
        let session = LeasedSession(lease: .seconds(2))
        let fence = try #require(Fence(session, interrupt: Interrupt()))
        let log = CallLog()
        let error = await #expect(throws: SlipwayError.self) {
            try await fence.acting(for: .seconds(600)) {
                session.lose()
                // Longer than the time limit of the whole test run.
                try await Task.sleep(for: .seconds(1200))
                log.add("the call finished")
            }
        }
        #expect(error?.code == .tryAgain)
        #expect(log.all.isEmpty)
    }

    /// A kernel file lock has no lease to check.
    @Test func lockWithoutLeaseNeedsNoFence() throws {
        #expect(Fence(LeasedSession(lease: nil), interrupt: Interrupt()) == nil)
    }
}
