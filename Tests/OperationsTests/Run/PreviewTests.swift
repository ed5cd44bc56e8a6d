import ClusterModel
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// The cloud's checks and warnings during a preview.
@Suite struct PreviewTests {
    private func context(_ harness: Harness, on cloud: FakeCloud) -> OperationContext {
        var context = harness.context
        context.infrastructure = { [simulator = harness.simulator] _ in
            Infrastructure(cloud: cloud, hosts: simulator, assets: { _, _ in simulator.assets }, connect: { simulator.connect($0) })
        }
        return context
    }

    private func refusingCloud() -> FakeCloud {
        FakeCloud { answers in
            answers.provider = .aws
            answers.preflight = { _ in throw SlipwayError(.refused, doing: "checking the cloud", cause: "no quota") }
        }
    }

    @Test func failedPreflightRefusesCreatePreviewAndStoresNothing() async throws {
        try await Harness.with { harness in
            let create = CreateCluster(context(harness, on: refusingCloud()))
            let error = try await expectError(.refused) { _ = try await create(Fixtures.cluster(), yes: false) { _ in } }
            let stored = try await harness.store.clusters()
            #expect(error.cause == "no quota" && stored.isEmpty)
        }
    }

    @Test func permissionsAreCheckedForCreateButNotUpdate() async throws {
        func cloud(_ simulator: Simulator) -> FakeCloud {
            FakeCloud { answers in
                answers.observe = { try await simulator.observe($0) }
                answers.instanceTypes = { try await simulator.instanceTypes() }
                answers.warnings = { _ in [] }
                answers.checkPermissions = { _ in throw SlipwayError(.refused, doing: "checking permissions", cause: "access denied") }
            }
        }
        try await Harness.with { harness in
            let create = CreateCluster(context(harness, on: cloud(harness.simulator)))
            let error = try await expectError(.refused) { _ = try await create(Fixtures.cluster(), yes: false) { _ in } }
            #expect(error.cause == "access denied")
        }
        try await Harness.withCluster { harness in
            _ = try await UpdateCluster(context(harness, on: cloud(harness.simulator)))("demo", yes: false) { _ in }
        }
    }

    @Test func failedPreflightRefusesUpdatePreview() async throws {
        try await Harness.withCluster { harness in
            let update = UpdateCluster(context(harness, on: refusingCloud()))
            let error = try await expectError(.refused) { _ = try await update("demo", yes: false) { _ in } }
            #expect(error.cause == "no quota")
        }
    }

    @Test func hostThatRefusesTheLoginFailsPlan() async throws {
        try await Harness.withCluster { harness in
            let cloud = FakeCloud { answers in
                answers.provider = .simulatedHosts
                answers.preflight = { _ in throw SlipwayError(.refused, doing: "logging in", cause: "the host refused the key") }
            }
            let apply = ApplyPlan(context(harness, on: cloud))
            let error = try await expectError(.refused) { _ = try await apply.plan("demo") }
            #expect(error.cause == "the host refused the key")
        }
    }

    @Test func deletePreviewShowsCloudWarnings() async throws {
        try await Harness.withCluster { harness in
            let simulator = harness.simulator
            let cloud = FakeCloud { answers in
                answers.observe = { try await simulator.observe($0) }
                answers.deleteWarnings = ["a load balancer will be deleted"]
            }
            let result = try await DeleteCluster(context(harness, on: cloud))("demo", lostAt: CloudLocation(.local), yes: false) { _ in }
            #expect(result.plan.warnings == ["a load balancer will be deleted"])
        }
    }
}
