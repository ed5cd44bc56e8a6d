import Foundation
import TestTiers
import Testing

/// The shortest real life of a cluster, for `make check`. The suites of `make test` cover each of its steps in more depth.
@Suite("SmokeTests", .tier(.long), .serialized, .harness("smoke"), .needsMachines)
struct SmokeTests {
    @Test("a cluster is created, its worker is resized, and it is deleted without a trace")
    func createRollAndDelete() async throws {
        try await withHarness { harness in
            let (store, name) = (harness.sharedStore, SharedCluster.name)
            try await store.create(name).expect(0)
            let old = try await store.machines(name).worker
            let host = try await HostMachines(name, of: store)

            try await store.slipway("set", "cluster", name, "spec.pools[nodes].instanceType=local.medium").expect(0)
            try await store.slipway("rolling-update", "cluster", name, "--yes").expect(0)
            try await store.expectHealthy(name)
            let cluster = SharedCluster(store: store, machines: try await store.machines(name))
            let resized = try await cluster.kubectl("get", "nodes", "-l", "node.kubernetes.io/instance-type=local.medium", "-o", "name")
            try check(!cluster.machines.contains { $0.name == old.name }, "\(old.name) was not replaced")
            try check(resized.contains(try cluster.worker.name), "the nodes of the new size are: \(resized)")
            let site = WebSite(sharedCluster: cluster)
            try await site.deploy()
            try await site.fetch(through: try cluster.worker)

            try await store.slipway("delete", "cluster", name, "--yes").expect(0)
            try await EndToEndTests.expectNothing(host, harness)
        }
    }
}
