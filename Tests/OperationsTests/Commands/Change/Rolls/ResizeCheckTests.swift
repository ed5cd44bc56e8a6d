import ClusterModel
import Planning
import TestSupport
import Testing

@testable import Operations

@Suite struct ResizeCheckTests {
    private static let two = CreatedCluster(Fixtures.cluster(workers: 2))

    /// The cloud checks these machines before the first one stops.
    @Test(arguments: [(UpdateStrategy.inPlace, 2), (.replace, 0)])
    func machinesThatChangeInPlaceAreListedWithTheirNewType(_ strategy: UpdateStrategy, count: Int) async throws {
        try await Self.two.copy { harness in
            var spec = Fixtures.cluster(workers: 2)
            spec.spec.pools[0].instanceType = "local.medium"
            spec.spec.pools[0].update.strategy = strategy
            let result = try await RollCluster(harness.context)("demo", spec: spec, yes: false) { _ in }
            let resized = result.plan.resizedMachines(of: try await harness.state())
            #expect(resized.count == count && resized.allSatisfy { $0.role == .worker && $0.instanceType == "local.medium" })
        }
    }
}
