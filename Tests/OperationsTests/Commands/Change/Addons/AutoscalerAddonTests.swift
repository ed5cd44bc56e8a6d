import ClusterModel
import Planning
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

@Suite struct AutoscalerAddonTests {
    private static func spec(addons: [String]? = ["autoscaler"]) -> Cluster {
        var cluster = Fixtures.cluster(workers: 1)
        (cluster.spec.pools[0].minimum, cluster.spec.pools[0].maximum) = (1, 4)
        cluster.spec.addons = addons?.map { AddonSpec(name: $0) }
        return cluster
    }

    private static let created = CreatedCluster(spec())

    @Test func listOfOnlyTheAutoscalerKeepsTheOtherAddons() throws {
        func resolved(_ given: [String]?, as stored: [String]?) throws -> [String]? {
            try Self.spec(addons: given).merged(with: Self.spec(addons: stored)).spec.addons?.map(\.name)
        }
        #expect(try resolved(["autoscaler"], as: ["dns", "metrics"]) == ["dns", "metrics", "autoscaler"])
        #expect(try resolved(["autoscaler"], as: ["dns", "autoscaler"]) == ["dns", "autoscaler"])
        #expect(try resolved(["autoscaler"], as: nil) == ["autoscaler"])
        #expect(try resolved(nil, as: ["dns", "autoscaler"]) == ["dns", "autoscaler"])
        #expect(try resolved(["dns"], as: ["dns", "metrics", "autoscaler"]) == ["dns"])
        #expect(try resolved([], as: ["dns"]) == [])
    }

    @Test func validateFailsUntilAnAutoscalerCallsAndAfterItStops() async throws {
        try await Self.created.copy { harness in
            func problem() async throws -> String {
                try await ValidateCluster(harness.context)("demo").conditions.filter { !$0.passed }.flatMap(\.problems).map(\.cause)
                    .joined()
            }
            #expect(try await problem() == "pool nodes cannot scale, because no keeper is running")
            let keeper = harness.keeper()
            try await harness.runRound(keeper)
            #expect(try await problem() == "pool nodes cannot scale, because no autoscaler has called the keeper")
            try keeper.scaler.checkKeeperIsActive()
            try await harness.runRound(keeper)
            #expect(try await problem() == "")
            try await harness.watch(keeper, for: 300)
            #expect(try await problem().contains("no autoscaler has called"))
            var killed = keeper.status
            killed.keeper.pid = .max
            try await KeeperFiles("demo", in: harness.store).save(killed)
            #expect(try await problem().contains("has exited"))
        }
    }

    @Test func onlyTheActiveKeeperServesTheAddon() async throws {
        try await Self.created.copy { harness in
            let (active, standby, observer) = (harness.keeper(), harness.keeper(), harness.keeper(acts: false))
            for keeper in [active, standby, observer] { try await harness.runRound(keeper) }
            #expect([active, standby, observer].map(\.autoscalerMachines) == [[Harness.controlPlaneNode], [], []])
            try await harness.pass(200)
            for keeper in [standby, active] { try await harness.runRound(keeper) }
            #expect([active, standby].map(\.autoscalerMachines) == [[], [Harness.controlPlaneNode]])
            try await harness.update(Self.spec(addons: []))
            try await harness.runRound(standby)
            #expect(standby.autoscalerMachines.isEmpty)
        }
    }
}
