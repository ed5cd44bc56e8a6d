import ClusterModel
import Foundation
import Planning
import Synchronization
import TestSupport
import Testing

@testable import Drivers

/// Tests workers behind load balancers that take minutes to register and deregister a machine.
@Suite struct TargetWaitTests {
    private static let other = "demo-nodes-a-2"
    private static let drain = ClusterAction.drainNode(options: DrainOptions(timeout: Seconds(60)))
    private let harness = StepHarness(
        Fixtures.state([Fixtures.machine(.controlPlane), Fixtures.machine(.worker), Fixtures.machine(.worker, 2)]))

    private static func node(_ name: String, _ labels: [String: String] = [:]) -> NodeObservation {
        NodeObservation(name: name, labels: labels, conditions: [.init(type: "Ready", status: "True")])
    }

    /// Returns the guard of a plan that removes the worker.
    private func protection() throws -> ApplicationGuard {
        let steps = [Sample.step(.node, Sample.worker, .cluster(Self.drain)), Sample.step(.machine, Sample.worker, .cloud(.deleteMachine))]
        let plan = Plan(intent: .roll, cluster: harness.state.identity, steps: steps)
        return try #require(ApplicationGuard(for: plan, seen: nil, baseline: nil, consents: Consents()))
    }

    /// - Parameter targets: Returns the target states at the given number of seconds after the start.
    /// - Returns: The duration in seconds, the node patches, and the time at which evictions could begin.
    private func perform(
        _ action: ClusterAction, nodes: [NodeObservation], isProtected: Bool = false,
        healthy: @escaping @Sendable (Double) -> [Set<String>] = { _ in [] },
        _ targets: @escaping @Sendable (Double) -> [String: TargetState]
    ) async throws -> (seconds: Double, patches: [JSONValue], evicted: Double) {
        let clock = harness.clock
        let start = clock.now
        let patches = Mutex<[JSONValue]>([])
        let evicted = Mutex<Double?>(nil)
        let access = FakeClusterAccess(log: harness.log) { stubs in
            stubs.nodes = { nodes }
            stubs.boundVolumes = { _ in [] }
            stubs.podsOnNode = { _ in
                evicted.withLock { $0 = $0 ?? clock.now.timeIntervalSince(start) }
                return []
            }
            stubs.get = { _ in [:] }
            stubs.getObject = { _ in nil }
            stubs.patchNode = { _, patch in
                patches.withLock { $0.append(patch) }
                return nil
            }
        }
        let secretsCache = try Sample.secretsCache()
        let driver = ClusterDriver(
            api: APIConnection(secretsCache: secretsCache, run: clock.context, connect: { _ in access }),
            machines: MachineLogin(hosts: FakeHosts(log: harness.log), secretsCache: secretsCache),
            cloud: FakeCloud(log: harness.log) { stubs in
                stubs.targets = { _ in targets(clock.now.timeIntervalSince(start)) }
                stubs.serviceBalancers = {
                    healthy(clock.now.timeIntervalSince(start)).map { ServiceBalancer(name: "web", id: "web", healthy: $0) }
                }
            }, applications: isProtected ? try protection() : nil,
            kubelets: nil, webhooks: nil, problems: { _ in [] },
            blockers: { _, _ in [] })
        _ = try await driver.perform(Sample.step(.node, Sample.worker, .cluster(action)), in: harness.context)
        return (clock.now.timeIntervalSince(start), patches.withLock { $0 }, evicted.withLock { $0 ?? 0 })
    }

    @Test(arguments: [0.0, 30]) func leavingNodeIsExcludedOnceOthersAreRegistered(registeredAfter: Double) async throws {
        let done = try await perform(.cordonNode, nodes: [Self.node(Sample.worker), Self.node(Self.other)]) { time in
            guard time >= registeredAfter else { return [Sample.worker: .registered] }
            return [Sample.worker: .registered, Self.other: time < 60 ? .initial : .registered]
        }
        #expect((60...65).contains(done.seconds), "\(done.seconds)")
        #expect(done.patches.map { $0["metadata"]?["labels"] } == [[DesiredNode.excludeFromLoadBalancersLabel: "leaving"]])
        #expect(harness.progress == ["waiting until load balancers route to demo-nodes-a-2"])
    }

    /// With a local traffic policy, the other node is registered all along, and healthy only after a pod has moved there.
    @Test(arguments: [40.0, .infinity]) func lastHealthyTargetWaitsForAnother(healthyAfter: Double) async throws {
        let done = try await perform(
            .cordonNode, nodes: [Self.node(Sample.worker), Self.node(Self.other)],
            healthy: { [$0 < healthyAfter ? [Sample.worker] : [Sample.worker, Self.other]] },
            { _ in [Sample.worker: .registered, Self.other: .registered] })
        let expected = min(healthyAfter, 90)
        #expect((expected...expected + 5).contains(done.seconds), "\(done.seconds)")
        #expect(done.patches.count == 1)
    }

    /// As when the new worker is in a zone that the load balancer lacks, or no controller registers it.
    @Test func lastHealthyTargetIsNotCordonedIfNoOtherIsRegistered() async throws {
        let error = try await expectError(.refused) {
            _ = try await perform(
                .cordonNode, nodes: [Self.node(Sample.worker), Self.node(Self.other)], isProtected: true,
                healthy: { _ in [[Sample.worker]] },
                { _ in [Sample.worker: .registered] })
        }
        #expect(error.cause == "no other worker has become a healthy target of the load balancer web")
        #expect(!harness.log.all.contains { $0.hasPrefix("api.patchNode") })
    }

    @Test func lastHealthyTargetStaysRegisteredWhenCordoned() async throws {
        let nodes = [Self.node(Sample.worker), Self.node(Self.other)]
        let registered: [String: TargetState] = [Sample.worker: .registered, Self.other: .registered]
        let cordon = try await perform(
            .cordonNode, nodes: nodes, isProtected: true, healthy: { _ in [[Sample.worker]] }, { _ in registered })
        #expect(cordon.patches.count == 1 && cordon.patches[0]["metadata"]?["labels"] == nil)
    }

    /// The only other node is a control plane node, which is permanently excluded.
    @Test func lastTargetIsNotExcludedWhenCordoned() async throws {
        let nodes = [Self.node(Sample.worker), Self.node(Sample.controlPlaneNode, [DesiredNode.excludeFromLoadBalancersLabel: ""])]
        let done = try await perform(.cordonNode, nodes: nodes) { _ in [Sample.worker: .registered] }
        #expect(
            done.patches.count == 1 && done.patches[0]["metadata"]?["labels"] == nil && done.patches[0]["spec"]?["unschedulable"] == true)
    }

    @Test(arguments: [true, false]) func drainWaitsForDeregistration(runsController: Bool) async throws {
        let leaving = Self.node(Sample.worker, [DesiredNode.excludeFromLoadBalancersLabel: DesiredNode.leavingValue])
        let done = try await perform(.drainNode(options: DrainOptions(timeout: Seconds(60))), nodes: [leaving]) { time in
            guard runsController, time > 10 else { return [Sample.worker: .registered] }
            return time < 310 ? [Sample.worker: .draining] : [:]
        }
        #expect((runsController ? 310...315 : 120...125).contains(done.seconds), "\(done.seconds)")
        #expect(done.patches.isEmpty)
        #expect((runsController ? 10...15 : 120...125).contains(done.evicted), "pods stay while the machine is registered")
        let last =
            runsController
            ? "waiting until load balancers have deregistered it" : "nothing deregisters it from its load balancers: continuing"
        #expect(harness.progress.last == last)
    }

    @Test func drainDoesNotWaitIfNodeWasNotExcluded() async throws {
        let done = try await perform(.drainNode(options: DrainOptions(timeout: Seconds(60))), nodes: [Self.node(Sample.worker)]) { _ in
            [Sample.worker: .registered]
        }
        #expect(done.seconds < 5)
    }

    @Test func deregistrationStartingDuringEvictionsIsAwaited() async throws {
        let leaving = Self.node(Sample.worker, [DesiredNode.excludeFromLoadBalancersLabel: DesiredNode.leavingValue])
        let done = try await perform(.drainNode(options: DrainOptions(timeout: Seconds(60))), nodes: [leaving]) { [harness] time in
            guard harness.progress.contains(where: { $0.hasPrefix("nothing deregisters") }) else { return [Sample.worker: .registered] }
            return time < 400 ? [Sample.worker: .draining] : [:]
        }
        #expect(done.seconds >= 400)
    }
}
