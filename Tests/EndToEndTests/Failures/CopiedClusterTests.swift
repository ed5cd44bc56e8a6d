import TestSupport
import TestTiers
import Testing

/// Creates a second cluster from the backup of a running one. Part of `make test-long`.
@Suite("CopiedClusterTests", .tier(.long), .serialized, .harness("copied"), .needsMachines)
struct CopiedClusterTests {
    @Test("a copy has the first cluster's objects and Secrets but its own nodes, and each is deleted independently")
    func restoredCopyIsIndependent() async throws {
        try await withHarness { harness in
            let store = harness.store("state")
            try await store.slipway("create", "cluster", "first", "--assets", harness.mirror, "--yes").expect(0)
            _ = try await store.kubectl("first", "create", "secret", "generic", "password", "--from-literal=is=hidden")
            try await store.slipway("backup", "cluster", "first").expect(0)
            try await store.slipway("restore", "cluster", "second", "--from", "first", "--yes").expect(0)
            try await store.expectHealthy("second", wait: "8m")
            let again = try await store.slipway("update", "cluster", "second").expect(0)
            try check((again.output + again.errors).contains("no changes"), "there is more to do:\(again.outputTail)")

            try await store.slipway("export", "kubeconfig", "second").expect(0)
            let secret = try await store.kubectl("second", "get", "secret/password", "-o", "jsonpath={.data.is}")
            try check(secret == "aGlkZGVu", "the Secret is \(secret)")
            let nodes = try await store.kubectl("second", "get", "nodes", "-o", "name").split(separator: "\n").sorted()
            try check(nodes == ["node/second-control-plane-a-1", "node/second-nodes-a-1"], "its nodes are \(nodes)")

            try await store.slipway("delete", "cluster", "first", "--yes").expect(0)
            try await store.expectHealthy("second")
            try await store.slipway("delete", "cluster", "second", "--yes").expect(0)
        }
    }
}
