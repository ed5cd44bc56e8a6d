import Bootstrap
import Foundation
import TestTiers
import Testing

/// Breaks everything that Slipway installs on real machines, and follows the advice of `validate`. Part of `make test-long`.
@Suite("RepairTests", .tier(.long), .serialized, .harness("repair"), .needsMachines)
struct RepairTests {
    private static let name = TwoZoneCluster.name
    /// How many items break on one machine at a time.
    private static let batch = 12

    /// `AddonRepairTests` covers the images of add-ons, and no test may unload a module of the host's kernel. Test clusters have no egress,
    /// and local machines have no live settings.
    @Test(arguments: DamagedItem.Kind.allCases.filter { ![.addonImage, .module, .egressRule, .outdated].contains($0) })
    func everyItemIsNamedAndRepaired(_ kind: DamagedItem.Kind) async throws {
        try await withHarness { harness in
            let store = harness.store("state")
            try await TwoZoneCluster(store: store).create(workers: 2)
            let machines = try await store.machines(Self.name)
            let workers = machines.filter { $0.role == "worker" }
            var left: [String: [Breakage]] = [:]
            for machine in machines {
                let all = try await store.breakages(kind, on: machine, of: Self.name)
                // The workers have the same items, so they share the work.
                let turn = workers.firstIndex(of: machine)
                left[machine.name] = all.enumerated().filter { turn == nil || $0.offset % workers.count == turn }.map(\.element)
            }
            try check(left.values.contains { !$0.isEmpty }, "no machine has an item of the kind \(kind)")
            while left.values.contains(where: { !$0.isEmpty }) {
                try await store.expectRepair(of: left.mapValues { Array($0.prefix(Self.batch)) }, in: Self.name)
                left = left.mapValues { Array($0.dropFirst(Self.batch)) }
            }
        }
    }

    @Test func podsStartAfterAllRepairs() async throws {
        try await withHarness { harness in
            let store = harness.store("state")
            try await TwoZoneCluster(store: store).create(workers: 2)
            try await store.slipway("validate", "cluster", Self.name, "--deep").expect(0)
            try await store.slipway("update", "cluster", Self.name, "--detailed-exit-code").expect(0)
            try await store.slipway("delete", "cluster", Self.name, "--yes").expect(0)
        }
    }
}
