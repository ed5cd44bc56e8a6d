import ClusterModel
import Engine
import Foundation
import SimulatedCloud
import Synchronization
import TestSupport
import Testing

@testable import Operations

/// Resuming a saved plan that was already started.
@Suite struct ApplyPlanTests {
    private static var larger: Cluster {
        var cluster = Fixtures.cluster(workers: 3)
        cluster.spec.manifests = [ManifestSpec(name: "shop", content: "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}\n")]
        return cluster
    }

    /// The same command resumes wherever the run failed, and does nothing once the plan is complete.
    @Test(arguments: [1, 4, 9, 14]) func interruptedPlanResumes(stop: Int) async throws {
        try await Harness.withCluster { harness in
            let file = try await ApplyPlan(harness.context).plan("demo", spec: Self.larger)
            let count = Mutex(0)
            harness.simulator.fail { _, isAfter in
                let number = count.withLock { count in
                    if !isAfter { count += 1 }
                    return count
                }
                return number >= stop ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
            }
            await #expect(throws: RunFailure.self) { _ = try await ApplyPlan(harness.context)(file, yes: true) { _ in } }
            harness.simulator.fail(nil)
            #expect(try await !ApplyPlan(harness.context)(file, yes: true) { _ in }.plan.isEmpty)
            #expect(try await harness.validate() == [:])
            #expect(try await harness.state().machines.count == 4)
            #expect(try await ApplyPlan(harness.context)(file, yes: true) { _ in }.plan.isEmpty)
        }
    }

    /// The user approved only the steps in the plan.
    @Test func changesOutsidePlanAreRefused() async throws {
        try await Harness.withCluster { harness in
            let file = try await ApplyPlan(harness.context).plan("demo", spec: Self.larger)
            _ = try await ApplyPlan(harness.context)(file, yes: true) { _ in }
            // Stop a machine that the plan doesn't cover.
            harness.simulator.machine(Harness.worker) { $0.record.status = .stopped }
            let error = try await expectError(.refused) { _ = try await ApplyPlan(harness.context)(file, yes: true) { _ in } }
            #expect(error.hint?.hasSuffix("slipway update cluster demo --yes") == true)
            _ = try await harness.update()
            _ = try await ReplaceSpec(harness.context)(Fixtures.cluster(workers: 2))
            try await expectError(.refused) { _ = try await ApplyPlan(harness.context)(file, yes: true) { _ in } }
        }
    }
}
