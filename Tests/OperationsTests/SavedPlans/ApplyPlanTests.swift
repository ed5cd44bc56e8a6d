import ClusterModel
import Engine
import Foundation
import Planning
import SimulatedCloud
import StateStore
import Synchronization
import TestSupport
import TestTiers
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
    @Test(.tier(.sampled), arguments: TestDepth.sample([1, 4, 9, 14], oneIn: 2)) func interruptedPlanResumes(stop: Int) async throws {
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

    @Test func validationAdvisesResumingAnInterruptedPlan() async throws {
        try await Harness.withCluster { harness in
            // Runs are ordered by their start, and the copy's clock begins where the create's did.
            try await harness.clock.context.sleep(.seconds(3600))
            let file = try await ApplyPlan(harness.context).plan("demo", spec: Self.larger)
            harness.events.watch { if $0.kind == .stepStarted { harness.interrupt.request() } }
            _ = try? await ApplyPlan(harness.context)(file, yes: true) { _ in }
            let report = try await ValidateCluster(harness.other(store: "state").context)("demo")
            let remedies: [String] = report.rootProblems.map { $0.remedy.text }
            let advice = "resume the saved plan first: slipway apply FILE --yes; if the problem remains, "
            #expect(!remedies.isEmpty)
            for remedy in remedies { #expect(remedy.hasPrefix(advice), "\(remedy)") }
        }
    }

    @Test func validationAdvisesResumingAPlanThatWasKilledBeforeItsFirstStep() async throws {
        try await Harness.withCluster { harness in
            func remedies() async throws -> [String] {
                try await ValidateCluster(harness.context)("demo").rootProblems.map { $0.remedy.text }
            }
            let file = try await ApplyPlan(harness.context).plan("demo", spec: Self.larger)
            let runs = try await harness.store.runs("demo")
            // Kill each run one write later, until one has stored the spec.
            for last in 2...20 {
                var context = harness.context
                context.store = FailpointStore(harness.store, failpoints: Failpoints(last: last))
                _ = try? await ApplyPlan(context)(file, yes: true) { _ in }
                if try await harness.state().desired == file.desired { break }
            }
            #expect(try await harness.store.runs("demo") == runs)
            let advised = try await remedies()
            #expect(!advised.isEmpty)
            for remedy in advised { #expect(remedy.hasPrefix("resume the saved plan first: "), "\(remedy)") }

            // With another stored spec, `apply` would refuse the plan.
            _ = try await ReplaceSpec(harness.context)(Fixtures.cluster(workers: 2))
            let later = try await remedies()
            #expect(!later.isEmpty && !later.joined().contains("saved plan"), "\(later)")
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
