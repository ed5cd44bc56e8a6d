import ClusterModel
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// What a cloud has to say before anything is done.
@Suite struct PreviewTests {
    private func context(_ bench: Bench, on cloud: FakeCloud) -> OperationContext {
        var context = bench.context
        context.infrastructure = { [world = bench.world] _ in
            Infrastructure(cloud: cloud, hosts: world, assets: { _, _ in world.assets }, connect: { world.connect($0) })
        }
        return context
    }

    private func refusingCloud() -> FakeCloud {
        FakeCloud { answers in
            answers.provider = .aws
            answers.preflight = { _ in throw SlipwayError(.refused, doing: "checking the cloud", cause: "no quota") }
        }
    }

    @Test func thePreviewOfACreateIsRefusedAndStoresNothing() async throws {
        try await Bench.with { bench in
            let create = CreateCluster(context(bench, on: refusingCloud()))
            let error = try await expectError(.refused) { _ = try await create(Fixtures.cluster(), yes: false) { _ in } }
            let stored = try await bench.store.clusters()
            #expect(error.cause == "no quota" && stored.isEmpty)
        }
    }

    @Test func rightsAreCheckedBeforeACreateAndNotBeforeAnUpdate() async throws {
        func cloud(_ world: SimulatedWorld) -> FakeCloud {
            FakeCloud { answers in
                answers.observe = { try await world.observe($0) }
                answers.instanceTypes = { try await world.instanceTypes() }
                answers.remarks = { _ in [] }
                answers.checkRights = { _ in throw SlipwayError(.refused, doing: "checking rights", cause: "no right") }
            }
        }
        try await Bench.with { bench in
            let create = CreateCluster(context(bench, on: cloud(bench.world)))
            let error = try await expectError(.refused) { _ = try await create(Fixtures.cluster(), yes: false) { _ in } }
            #expect(error.cause == "no right")
        }
        try await Bench.withCluster { bench in
            _ = try await UpdateCluster(context(bench, on: cloud(bench.world)))("demo", yes: false) { _ in }
        }
    }

    @Test func thePreviewOfAnUpdateIsRefused() async throws {
        try await Bench.withCluster { bench in
            let update = UpdateCluster(context(bench, on: refusingCloud()))
            let error = try await expectError(.refused) { _ = try await update("demo", yes: false) { _ in } }
            #expect(error.cause == "no quota")
        }
    }

    @Test func thePreviewOfADeleteNamesWhatElseGoes() async throws {
        try await Bench.withCluster { bench in
            let world = bench.world
            let cloud = FakeCloud { answers in
                answers.observe = { try await world.observe($0) }
                answers.remarksOnDeleting = ["a load balancer goes"]
            }
            let result = try await DeleteCluster(context(bench, on: cloud))("demo", lostAt: CloudPlace(.local), yes: false) { _ in }
            #expect(result.plan.warnings == ["a load balancer goes"])
        }
    }
}
