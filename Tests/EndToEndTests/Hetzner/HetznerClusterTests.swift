import Foundation
import Glibc
import TestSupport
import TestTiers
import Testing

/// The Hetzner Cloud provider on the mock's real machines. Part of `make test-long`.
@Suite(
    "HetznerClusterTests", .tier(.long), .serialized, .harness("hetzner-cluster"),
    .needsMachines)
struct HetznerClusterTests {
    @Test("a cluster is created, rolled without a failed request, stopped, started and deleted, and its token is nowhere")
    func clusterLifecycleLeavesProjectEmpty() async throws {
        try await withHarness { harness in
            try await HetznerMock.withMachines(harness) { mock in
                let cluster = HetznerCluster(mock: mock, store: mock.store("state-hetzner", harness))

                /// Records a failure instead of throwing it, because the later stages don't depend on this one.
                @discardableResult
                func stage(_ name: String, _ body: () async throws -> Void) async -> Bool {
                    harness.say("-- \(name)")
                    do {
                        try await body()
                        return true
                    } catch {
                        Issue.record(error, "\(name)")
                        await mock.collect(name, harness)
                        return false
                    }
                }

                let changes: [(name: String, body: () async throws -> Void)] = [
                    ("second-update", { try await cluster.expectNothingToDo() }),
                    ("worker-roll", { try await cluster.expectRollWithoutFailure() }),
                    ("api-address", { try await cluster.expectAPIAddressSurvivesRoll() }),
                    ("detached", { try await cluster.expectDetachedServerReturns() }),
                    ("stop-start", { try await cluster.expectStopAndStart() }),
                ]
                var isHealthy = await stage("create") { try await cluster.create() }
                for change in changes where isHealthy {
                    await stage(change.name, change.body)
                    isHealthy = await stage("validate") { try await cluster.store.expectHealthy(HetznerCluster.name, wait: "3m") }
                }
                await stage("token") { try await cluster.expectTokenNowhere() }
                await stage("delete") { try await cluster.expectDeleted() }
            }
        }
    }

    @Test("load balancers lose no request in a roll, and the API outlives a server without a keeper")
    func loadBalancersKeepServing() async throws {
        try await withHarness { harness in
            try await HetznerMock.withMachines(harness) { mock in
                let cluster = HetznerCluster(mock: mock, store: mock.store("state-balanced", harness), isBalanced: true)
                try await cluster.create()
                try await cluster.expectNothingToDo()
                try await cluster.expectRollWithoutFailure()
                try await cluster.expectBalancedAPISurvivesRoll()
                try await cluster.expectAPISurvivesLostServer()
                try await cluster.expectDeleted()
            }
        }
    }

    @Test("a cluster whose create was killed is deleted without its state, with its Services' load balancer")
    func clusterIsDeletedWithoutState() async throws {
        try await withHarness { harness in
            try await HetznerMock.withMachines(harness) { mock in
                let store = mock.store("state-lost", harness)
                var uid = ""
                try await store.slipway(
                    "create", "cluster", "lost", "--cloud", "hetzner", "--zones", "fsn1", "--control-plane-count", "1", "--node-count", "1",
                    "--access", HetznerMock.hostRange, "--assets", harness.mirror, "--yes"
                ) { create in
                    uid = try await until("a server runs") { () async throws -> String? in
                        try check(create.isRunning, "the create has ended: \(create.errors)")
                        return try await mock.servers().first { $0.status == "running" }?.labels["slipway.dev/cluster-uid"]
                    }
                    create.send(SIGKILL)
                }
                struct Network: Decodable { var id: Int }
                struct Page: Decodable { var networks: [Network] }
                let page = try JSONDecoder().decode(Page.self, from: try await mock.call("GET", "/networks"))
                let network = try unwrap(page.networks.first, "there is no network").id
                let fields = #""load_balancer_type": "lb11", "location": "fsn1", "labels": {"hcloud-ccm/service-uid": "1"}"#
                try await mock.call("POST", "/load_balancers", #"{"name": "web", "network": \#(network), \#(fields)}"#)
                try FileManager.default.removeItem(atPath: store.path)

                try await store.slipway("delete", "cluster", "lost", "--cloud", "hetzner", "--uid", uid, "--yes").expect(0)
                let left = try await mock.resources()
                try check(left.isEmpty, "the project still has \(left)")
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
