import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations
@testable import Planning

/// `validate` and previews on a simulated cluster with a published Service.
@Suite struct PublishedServiceTests {
    private static let pod = "10.244.1.5:8080"
    private static let service: JSONValue = [
        "metadata": ["namespace": "default", "name": "web"],
        "spec": ["type": "NodePort", "selector": ["app": "web"], "ports": [["port": 80, "nodePort": 30080]]],
    ]

    private static func slice(isReady: Bool) -> JSONValue {
        [
            "metadata": ["namespace": "default", "labels": ["kubernetes.io/service-name": "web"]], "ports": [["port": 8080]],
            "endpoints": [["addresses": ["10.244.1.5"], "nodeName": .string(Harness.worker), "conditions": ["ready": .bool(isReady)]]],
        ]
    }

    /// Returns the report after closing the worker's node port, or the pod's port.
    private func report(isReady: Bool = true, podListens: Bool = true, isPortOpen: Bool = false) async throws -> ValidationReport {
        try await Harness.withCluster { harness in
            let address = try #require(try await harness.state().machines[Harness.worker]?.address)
            harness.simulator.network(try await harness.uid) { network in
                network.objects["Service/default/web"] = Self.service
                network.objects["EndpointSlice/default/web"] = Self.slice(isReady: isReady)
            }
            #expect(try await harness.validate().isEmpty)
            harness.simulator.network(try await harness.uid) {
                $0.closedPorts = (isPortOpen ? [] : ["\(address):30080"]) + (podListens ? [] : [Self.pod])
            }
            harness.simulator.changes.clear()
            let report = try await ValidateCluster(harness.context)("demo")
            #expect(harness.simulator.changes.all.isEmpty)
            return report
        }
    }

    @Test func closedNodePortFailsTheCluster() async throws {
        let report = try await report()
        #expect(report.rootProblems.map { "\($0.condition) \($0.address)" } == ["published node/\(Harness.worker)"])
    }

    @Test(arguments: [(false, "has no ready pod"), (true, "accepts no connection")])
    func brokenPodIsOnlyAWarning(isReady: Bool, cause: String) async throws {
        let report = try await report(isReady: isReady, podListens: false)
        #expect(report.isHealthy)
        #expect(
            report.warnings.contains { $0.name == .unreachableService && $0.cause.contains("default/web") && $0.cause.hasSuffix(cause) })
    }

    private static let onAWS: CreatedCluster = {
        var cluster = Fixtures.cluster()
        cluster.spec.cloud = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "eu-central-1"))
        return CreatedCluster(cluster, provider: .aws)
    }()

    @Test(arguments: [("local-a", true), ("local-b", false)]) func loadBalancerNeedsAWorkerInItsZones(zone: String, isHealthy: Bool)
        async throws
    {
        try await Self.onAWS.copy { harness in
            harness.simulator.network(try await harness.uid) { network in
                network.objects["Service/default/web"] = Self.service
                network.objects["EndpointSlice/default/web"] = Self.slice(isReady: true)
                network.serviceBalancerZones = ["web": [zone]]
            }
            let cause =
                "the load balancer web of the Service default/web has no healthy target: it reaches only local-b, where there is no worker"
            #expect(try await harness.validate() == (isHealthy ? [:] : ["published": ["cluster/demo: \(cause)"]]))
        }
    }

    @Test func previewNamesAPodThatWouldBlockItsDrain() async throws {
        try await Harness.withCluster { harness in
            var pod = PodObservation(
                namespace: "default", name: "held", uid: "held", node: Harness.worker, phase: "Running", isReady: false, podIP: nil,
                labels: [:],
                isEnding: true, finalizers: ["example.com/hold"])
            pod.isStopped = true
            pod.traits = .init()
            pod.traits?.deletionTime = Int(harness.clock.now.timeIntervalSince1970) - 600
            var seen = Observation(cloud: CloudObservation())
            seen.cluster.nodes = harness.simulator.with { $0.networks.values.flatMap(\.nodes) }
            seen.cluster.workload = .init(pods: [pod], budgets: [])
            var larger = Fixtures.cluster()
            larger.spec.pools[0].instanceType = "local.medium"
            let plan = try await ReconcileCluster(harness.context)("demo", spec: larger, yes: false) { _ in }.finalResult.plan
            #expect(
                plan.warnings(onOverduePodsIn: seen, now: harness.clock.now).contains {
                    $0.text.contains("pod default/held") && $0.text.contains("the finalizer example.com/hold")
                })
        }
    }

    /// A connection to the node port may reach one of the Service's other pods.
    @Test func podThatDoesNotListenIsSeenThroughAnOpenPort() async throws {
        #expect(try await report(podListens: false, isPortOpen: true).warnings.contains { $0.cause.hasSuffix("accepts no connection") })
    }
}
