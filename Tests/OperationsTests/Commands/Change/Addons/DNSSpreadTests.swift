import ClusterModel
import Planning
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// The simulator starts no pods for add-ons, so these tests place the DNS pods themselves.
@Suite struct DNSSpreadTests {
    private static let second = "demo-nodes-a-2"
    private static let step = "addon/dns#spread-dns"
    private static let one = CreatedCluster(cluster(workers: 1))
    private static let two = CreatedCluster(cluster(workers: 2))

    private static func cluster(workers: Int) -> Cluster {
        var cluster = Fixtures.cluster(workers: workers)
        cluster.spec.addons = [AddonSpec(name: AddonSpec.dns)]
        return cluster
    }

    /// Replaces the cluster's pods with two DNS pods on the first worker.
    private func crowd(_ harness: Harness, ready: Int = 2) async throws {
        let pods = (0..<2).map { index in
            PodObservation(
                namespace: "kube-system", name: "coredns-old-\(index)", uid: "dns-\(index)", node: Harness.worker, phase: "Running",
                isReady: index < ready, podIP: nil, labels: ["k8s-app": "kube-dns"], controller: .init(kind: "ReplicaSet", name: "coredns"))
        }
        harness.simulator.network(try await harness.uid) { $0.pods = pods }
    }

    private func servingNodes(_ harness: Harness) async throws -> Set<String> {
        let uid = try await harness.uid
        return harness.simulator.with { Set($0.networks[uid]?.pods.filter(\.isServing).compactMap(\.node) ?? []) }
    }

    private func warnings(_ harness: Harness) async throws -> [String] {
        try await ValidateCluster(harness.context)("demo").warnings.filter { $0.name == .dnsSpread }.map(\.cause)
    }

    @Test func updateSpreadsPodsThatValidateWarnsAbout() async throws {
        try await Self.two.copy { harness in
            try await crowd(harness)
            #expect(try await warnings(harness) == ["all DNS pods run on \(Harness.worker), so losing it would interrupt DNS"])
            harness.simulator.changes.clear()
            #expect(try await harness.update().plan.steps.map(\.id) == [Self.step])
            #expect(harness.simulator.changes.all.count { $0.hasPrefix("api evict") } == 1)
            #expect(try await servingNodes(harness) == [Harness.worker, Self.second])
            #expect(try await warnings(harness) == [])
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    @Test func updateThatAddsTheSecondNodeEndsSpread() async throws {
        try await Self.one.copy { harness in
            try await crowd(harness)
            #expect(try await warnings(harness) == [])
            #expect(try await harness.update().plan.isEmpty)
            #expect(try await harness.update(Self.cluster(workers: 2)).plan.steps.last?.id == Self.step)
            #expect(try await servingNodes(harness) == [Harness.worker, Self.second])
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    @Test func rollEndsSpread() async throws {
        try await Self.two.copy { harness in
            try await crowd(harness)
            var larger = Self.cluster(workers: 2)
            larger.spec.pools[0].instanceType = "local.medium"
            _ = try await RollCluster(harness.context)("demo", spec: larger, yes: true) { _ in }
            #expect(try await servingNodes(harness).count == 2)
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    @Test func nodeThatHasJustBecomeReadyIsATarget() async throws {
        try await Self.two.copy { harness in
            try await crowd(harness)
            harness.simulator.network(try await harness.uid) { network in
                for index in network.nodes.indices where network.nodes[index].name == Self.second {
                    network.nodes[index].taints.append(Taint(key: "node.kubernetes.io/not-ready", value: nil, effect: .noExecute))
                }
            }
            #expect(try await harness.update(yes: false).plan.steps.last?.id == Self.step)
        }
    }

    @Test func podsAreReadOnlyForCallersThatNeedThem() async throws {
        try await Self.two.copy { harness in
            try await crowd(harness)
            let (state, secrets) = (try await harness.state(), try await harness.store.readSecrets("demo"))
            let clients = ClusterClients(try harness.context.infrastructure(state.place), secrets: secrets, run: harness.context.run)
            #expect(try await clients.observe(state).cluster.dnsPlacement == nil)
            #expect(try await clients.observe(state, .dnsPlacement).cluster.dnsPlacement?.sharedNode == Harness.worker)
        }
    }

    @Test func lastReadyPodStays() async throws {
        try await Self.two.copy { harness in
            try await crowd(harness, ready: 1)
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    @Test(arguments: [Taint.Effect.noSchedule, .preferNoSchedule]) func taintedNodeIsNotATarget(effect: Taint.Effect) async throws {
        try await Self.two.copy { harness in
            try await crowd(harness)
            harness.simulator.network(try await harness.uid) { network in
                for index in network.nodes.indices where network.nodes[index].name == Self.second {
                    network.nodes[index].taints.append(Taint(key: "reserved", value: nil, effect: effect))
                }
            }
            #expect(try await warnings(harness) == [])
            #expect(try await harness.update().plan.isEmpty)
        }
    }
}
