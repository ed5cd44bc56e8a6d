import ClusterModel
import Engine
import Planning
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

/// A Service's load balancer reaches only the zone that the workers begin in.
@Suite struct LoadBalancerCheckTests {
    private static func spec(zones: [String]) -> Cluster {
        var cluster = Fixtures.cluster(workers: 2)
        cluster.spec.cloud = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "eu-central-1"))
        cluster.spec.pools[0].zones = zones
        return cluster
    }

    private static let created = CreatedCluster(spec(zones: ["local-a"]), provider: .aws)

    private func addLoadBalancer(in zones: Set<String>, to harness: Harness) async throws {
        harness.simulator.network(try await harness.uid) { $0.serviceBalancerZones = ["shop": zones] }
    }

    @discardableResult
    private func reconcile(zones: [String], on harness: Harness, yes: Bool = true, skipsPodWait: Bool? = nil) async throws -> Plan {
        var options = RollCluster.Options()
        options.consents.skipsPodWait = skipsPodWait
        return try await ReconcileCluster(harness.context)("demo", spec: Self.spec(zones: zones), options: options, yes: yes) { _ in }
            .finalResult.plan
    }

    private func workerZones(_ harness: Harness) -> Set<String> {
        Set(harness.simulator.with { $0.machines.values.map(\.record) }.filter { $0.role == .worker }.map(\.zone))
    }

    @Test(arguments: [false, true]) func leavingItsZonesIsRefusedBeforeAnyChange(isStopped: Bool) async throws {
        try await Self.created.copy { harness in
            try await addLoadBalancer(in: ["local-a"], to: harness)
            if isStopped { _ = try await StopCluster(harness.context)("demo", yes: true) { _ in } }
            let before = try await harness.state()
            harness.simulator.changes.clear()
            for yes in [false, true] {
                let error = try await expectError(.refused) { try await reconcile(zones: ["local-b"], on: harness, yes: yes) }
                #expect(error.cause == "the load balancer shop reaches only local-a, where no worker is left")
            }
            #expect(try await harness.state() == before && harness.simulator.changes.all.isEmpty)
        }
    }

    @Test func stepsOfTheHintMoveTheWorkers() async throws {
        try await Self.created.copy { harness in
            try await addLoadBalancer(in: ["local-a"], to: harness)
            try await reconcile(zones: ["local-a", "local-b"], on: harness)
            try await addLoadBalancer(in: ["local-a", "local-b"], to: harness)
            try await reconcile(zones: ["local-b"], on: harness)
            #expect(workerZones(harness) == ["local-b"])
        }
    }

    @Test func userCanTakeTheServiceOffline() async throws {
        try await Self.created.copy { harness in
            try await addLoadBalancer(in: ["local-a"], to: harness)
            try await reconcile(zones: ["local-b"], on: harness, skipsPodWait: true)
            #expect(workerZones(harness) == ["local-b"])
        }
    }

    /// The other worker is in a zone that the load balancer lacks, and so stands for one that fails its health checks.
    @Test func lastHealthyTargetIsNotStoppedForAResizeInPlace() async throws {
        var spec = Self.spec(zones: ["local-a", "local-b"])
        spec.spec.pools[0].update.strategy = .inPlace
        try await CreatedCluster(spec, provider: .aws).copy { [spec] harness in
            try await addLoadBalancer(in: ["local-a"], to: harness)
            var larger = spec
            larger.spec.pools[0].instanceType = "local.medium"
            let failure = await #expect(throws: RunFailure.self) {
                _ = try await ReconcileCluster(harness.context)("demo", spec: larger, yes: true) { _ in }
            }
            #expect(failure?.report.errors.first?.cause.hasSuffix("a healthy target of the load balancer shop") == true)
            #expect(harness.simulator.changes.all("stopMachine \(Harness.worker)").isEmpty)
        }
    }

    /// The load balancer appears after the review, so only the run can notice it.
    @Test func runKeepsTheLastHealthyTarget() async throws {
        try await Self.created.copy { harness in
            let uid = try await harness.uid
            harness.events.watch { [simulator = harness.simulator] event in
                if event.kind == .runStarted { simulator.network(uid) { $0.serviceBalancerZones = ["shop": ["local-a"]] } }
            }
            let failure = await #expect(throws: (any Error).self) { try await reconcile(zones: ["local-b"], on: harness) }
            #expect("\(String(describing: failure))".contains("no other worker has become a healthy target of the load balancer shop"))
            let healthy = try await harness.simulator.serviceBalancers(harness.state().identity).flatMap(\.healthy)
            let node = harness.simulator.with { $0.networks[uid]?.nodes ?? [] }.first { healthy.contains($0.name) }
            #expect(node?.takesPods == true && node?.isExcludedFromLoadBalancers == false)
        }
    }
}
