import Foundation
import Glibc
import TestSupport
import TestTiers
import Testing

/// Runs `slipway serve` against a real cluster. Part of `make test-long`.
@Suite("KeeperTests", .tier(.long), .serialized, .harness("keeper"), .needsMachines)
struct KeeperTests {
    @Test("the keeper starts a killed worker, replaces a deleted one, yields to a command, and exits on SIGTERM")
    func keeperRepairsWorkers() async throws {
        try await withHarness { harness in
            let store = harness.store("state")
            let cluster = TwoZoneCluster(store: store)
            try await cluster.create(workers: 2)
            let workers = try await cluster.workers()
            let host = try await HostMachines(TwoZoneCluster.name, of: store)
            let port = try ReservedPort()
            let served = try await store.slipway("serve", "--yes", "--port", "\(port.number)", "-o", "json") { keeper in
                try await expectLogged("watching", by: keeper)
                let health = try await get("/healthz", at: port, harness)
                try check(health == "ok\n", "/healthz says \(health)")

                kill(try unwrap(host.leaders()[workers[0]], "\(workers[0]) has no process 1"), SIGKILL)
                try await expectLogged("done: start \(workers[0])", by: keeper)

                try await cluster.lose(workers[1])
                let lost = ContinuousClock.now
                try await expectLogged("done: replace \(workers[1])", by: keeper)
                harness.say("from a lost worker to a ready node: \(text(seconds(since: lost)))")
                try await store.expectHealthy(TwoZoneCluster.name, wait: "2m")
                let metrics = try await get("/metrics", at: port, harness)
                try check(metrics.contains("fault=\"gone\",result=\"done\"} 1"), "/metrics says \(metrics)")
                let reasons = try await cluster.kubectl(
                    "get", "events", "--field-selector=source=slipway-keeper", "-o", "jsonpath={..reason}")
                try check(reasons.contains("Repairing") && reasons.contains("Repaired"), "the events are: \(reasons)")

                try await cluster.lose(workers[0])
                try await expectLogged("repairing: replace \(workers[0])", by: keeper)
                try await store.slipway("plan", "cluster", TwoZoneCluster.name).expect(0)
                try await expectLogged("interrupted: replace \(workers[0])", by: keeper)
                try await expectLogged("done: replace \(workers[0])", by: keeper)
                let listed = try await store.slipway("get", "clusters").expect(0).output
                try check(listed.contains("KEEPER"), "get clusters says: \(listed)")
                keeper.send(SIGTERM)
            }
            try served.expect(0)
            for line in served.errors.split(separator: "\n") { _ = try JSONSerialization.jsonObject(with: Data(line.utf8)) }
            let listed = try await store.slipway("get", "clusters").expect(0).output
            try check(!listed.contains("KEEPER"), "the keeper is still listed: \(listed)")
            try await cluster.expectSettled()
            try await store.slipway("delete", "cluster", TwoZoneCluster.name, "--yes").expect(0)
        }
    }

    @Test("a pool grows for a pending pod, and shrinks when the pod is deleted")
    func poolGrowsAndShrinks() async throws {
        try await withHarness { harness in
            let store = harness.store("state")
            let cluster = TwoZoneCluster(store: store)
            try await cluster.create(workers: 1)
            let first = try await cluster.workers()
            try await store.slipway("set", "cluster", TwoZoneCluster.name, "pools.nodes.max=2", "pools.nodes.zones=[local-a]").expect(0)
            try await store.slipway("update", "cluster", TwoZoneCluster.name, "--yes").expect(0)
            func autoscaler(_ verb: String) async throws -> String {
                try await harness.autoscaler(of: TwoZoneCluster.name, verb, TwoZoneCluster.name)
            }
            let served = try await store.slipway("serve", "--yes", "--sockets", harness.sockets) { keeper in
                try await expectLogged("answering cluster-autoscaler", by: keeper)
                _ = try await autoscaler("template")
                let idle = try await autoscaler("loop")
                try check(idle.isEmpty, "the autoscaler had nothing to do, and did: \(idle)")

                try await cluster.kubectl("apply", "-f", "-", input: Self.twoPodsApart)
                _ = try await until("the autoscaler requests a machine") { try await autoscaler("loop").contains("grow") ? true : nil }
                let requested = ContinuousClock.now
                try await expectLogged("done: grow pool nodes to 2", by: keeper)
                harness.say("from a scale request to a ready node: \(text(seconds(since: requested)))")
                try await cluster.kubectl("wait", "--for=condition=Ready", "pod/a", "pod/b", "--timeout=200s")
                try await store.expectHealthy(TwoZoneCluster.name, wait: "2m")

                let pods = try await cluster.kubectl(
                    "get", "pods", "--field-selector=spec.nodeName!=\(first[0])", "-o", "jsonpath={.items[*].metadata.name}")
                try await cluster.kubectl("delete", "pod", pods)
                let removal = try await autoscaler("loop")
                try check(removal.contains("remove"), "the autoscaler did: \(removal)")
                let named = ContinuousClock.now
                try await expectLogged("done: remove", by: keeper)
                harness.say("from a removal request to a deleted machine: \(text(seconds(since: named)))")
                try await cluster.expectSettled()
                keeper.send(SIGTERM)
            }
            try served.expect(0)
            let left = try await cluster.workers()
            try check(left == first, "the workers are \(left), and were \(first)")
            try await store.slipway("validate", "cluster", TwoZoneCluster.name).expect(2)
            try await store.slipway("delete", "cluster", TwoZoneCluster.name, "--yes").expect(0)
        }
    }

    /// Two pods that use the same host port, so they can't share a node.
    static let twoPodsApart: String = ["a", "b"].map { (name: String) -> String in
        """
        apiVersion: v1
        kind: Pod
        metadata: {name: \(name)}
        spec:
          terminationGracePeriodSeconds: 1
          hostNetwork: true
          containers:
            - {name: wait, image: "slipway.invalid/pause:1", imagePullPolicy: Never, ports: [{containerPort: 8099}]}

        """
    }.joined(separator: "---\n")

    private func get(_ path: String, at port: ReservedPort, _ harness: Harness) async throws -> String {
        try await harness.run("curl", ["--silent", "--show-error", "--fail", "http://127.0.0.1:\(port.number)\(path)"]).expect(0).output
    }
}
