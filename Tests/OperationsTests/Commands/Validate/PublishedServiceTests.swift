import ClusterModel
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations
@testable import Planning

/// `validate` and previews on a simulated cluster with a published Service.
@Suite struct PublishedServiceTests {
    private static let pod = "10.244.1.5:8080"

    private static func slice(isReady: Bool) -> JSONValue {
        [
            "metadata": ["namespace": "default", "labels": ["kubernetes.io/service-name": "web"]], "ports": [["port": 8080]],
            "endpoints": [["addresses": ["10.244.1.5"], "nodeName": .string(Harness.worker), "conditions": ["ready": .bool(isReady)]]],
        ]
    }

    /// Returns the report after closing the worker's node port.
    private func report(isReady: Bool = true, podListens: Bool = true) async throws -> ValidationReport {
        try await Harness.withCluster { harness in
            let address = try #require(try await harness.state().machines[Harness.worker]?.address)
            harness.simulator.network(try await harness.uid) { network in
                network.objects["Service/default/web"] = [
                    "metadata": ["namespace": "default", "name": "web"],
                    "spec": ["type": "NodePort", "selector": ["app": "web"], "ports": [["port": 80, "nodePort": 30080]]],
                ]
                network.objects["EndpointSlice/default/web"] = Self.slice(isReady: isReady)
            }
            #expect(try await harness.validate().isEmpty)
            harness.simulator.network(try await harness.uid) { $0.closedPorts = ["\(address):30080"] + (podListens ? [] : [Self.pod]) }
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
}
