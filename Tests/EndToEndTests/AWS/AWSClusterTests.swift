import ClusterModel
import Foundation
import TestSupport
import TestTiers
import Testing

/// The main AWS scenario, on real machines behind a network that only allows the traffic configured through the API.
@Suite(
    "AWSClusterTests", .tier(.sampled), .serialized, .harness("aws-cluster"),
    .needsMachines)
struct AWSClusterTests {
    static let name = "demo"
    static let zones = ["us-east-1a", "us-east-1b", "us-east-1c"]

    @Test("a cluster is created, rolled without a failed request, repaired and deleted, leaving the account empty")
    func clusterLifecycleLeavesAccountEmpty() async throws {
        try await withHarness { harness in
            try await AWSMock.with(harness) { mock in
                let store = Store(harness: harness, name: "state-aws", mock: mock)
                let cluster = AWSCluster(store: store, mock: mock)
                let before = try await cluster.listing()
                try await cluster.create()
                let machines = try await store.machines(Self.name)
                let zones = machines.filter { $0.role == "control-plane" }.map(\.zone).sorted()
                try check(zones == Self.zones, "the control plane nodes are in \(zones)")
                // Machines of one role get their keys in the same way.
                let sample: [Store.Machine] = [try machines.control, try machines.worker]
                try await cluster.expectInitialHostKeysReplaced(on: TestDepth.isLong ? machines : sample)
                try await cluster.expectNothingToDo()
                try await cluster.addPool()
                try await cluster.expectRollWithoutFailure()
                // In regular runs, `AWSCloudTests.LaunchTests` terminates an instance, and the local stories replace lost machines.
                if TestDepth.isLong { try await cluster.expectReplaced() }
                // `AWSLongTests` deletes each rule and route.
                try await cluster.expectLossesReported(every: 30)
                try await cluster.delete()
                let after = try await cluster.listing()
                try check(after == before, "the account has changed:\n\(after)")
            }
        }
    }

    @Test("the host is left unchanged")
    func hostIsLeftUnchanged() async throws {
        try await withHarness { harness in
            let differences = try await harness.hostDifferences()
            try check(differences.isEmpty, "the host has changed:\n\(differences.joined(separator: "\n"))")
        }
    }
}
