import ClusterModel
import Foundation
import TestTiers
import Testing

/// An autoscaled pool of hosts, with the keeper on the operator's network. Part of `make test-long`.
@Suite("HostsSparesTests", .tier(.long), .serialized, .harness("hosts-spares"), .needsMachines)
struct HostsSparesTests {
    @Test("a pool grows onto its spare, releases the named host unchanged, and grows onto that host again")
    func hostPoolScalesOntoSpares() async throws {
        try await withHarness { harness in
            try await HostsMock.with(harness, hosts: [.cp1, .w1, .w3]) { mock in
                let cluster = HostsCluster(mock: mock)
                let found = try await HostsBaseline(mock)
                try cluster.writeSpec(controlPlane: [.cp1], workers: [.w1, .w3], count: 1, maximum: 2, controlPlaneCount: 1)
                try await cluster.slipway("create", "cluster", cluster.name, "-f", cluster.specFile, "--yes").expect(0)
                try await cluster.kubectl("apply", "-f", "-", input: TwoZoneCluster.steady(replicas: 1))
                try await cluster.kubectl("rollout", "status", "deployment/steady", "--timeout=500s")

                // No other command may run beside the keeper, because the keeper's jump host logins would count against it.
                try await harness.withKeeper(store: cluster.store, in: mock) { keeper in
                    try await HostsScaling(cluster: cluster, keeper: keeper).run(found)
                }
                try await cluster.expectNothingToDo()
                // Without a keeper, a pool that can still scale fails validation.
                try cluster.writeSpec(controlPlane: [.cp1], workers: [.w1, .w3], count: 2, maximum: 2, controlPlaneCount: 1)
                try await cluster.update().expect(0)
                try await cluster.expectHealthy(controlPlane: [.cp1], workers: [.w1, .w3])
                try await cluster.slipway("delete", "cluster", cluster.name, "--yes").expect(0)
                try await found.expectUnchanged(mock.hosts)
            }
        }
    }
}

/// `w1` is the pool's first host, and `w3` its spare.
private struct HostsScaling {
    typealias Host = HostsMock.Host

    let cluster: HostsCluster
    let keeper: RunningProgram

    private var harness: Harness { cluster.harness }

    func run(_ found: HostsBaseline) async throws {
        try await expectLogged("answering cluster-autoscaler", by: keeper)
        try await expectPool(on: [.w1])
        try await expectPod(on: .w1)
        try await found.expectUnchanged([.w3])

        try await grow(onto: .w3, times: 1)
        // On its own, Slipway would remove the other host, which is newer and has no pod.
        try await remove(.w1)
        try await expectPool(on: [.w3])
        try await expectPod(on: .w3)
        try await found.expectUnchanged([.w1])

        try await grow(onto: .w1, times: 2)
    }

    private func grow(onto spare: Host, times: Int) async throws {
        try await ask("NodeGroupIncreaseSize", #"{"id": "nodes", "delta": 1}"#)
        let requested = ContinuousClock.now
        try await expectLogged("done: grow pool nodes to 2", times: times, by: keeper)
        harness.say("from a scale request to a ready node on \(spare.rawValue): \(text(seconds(since: requested)))")
        try await expectPool(on: [.w1, .w3])
    }

    /// Requests the host's removal. The autoscaler would move the pod first, but here it stays to show that the keeper drains.
    private func remove(_ host: Host) async throws {
        let node = try await self.node(on: host)
        try await cluster.kubectl("taint", "node", node.name, "ToBeDeletedByClusterAutoscaler=1:NoSchedule")
        try await ask("NodeGroupDeleteNodes", #"{"id": "nodes", "nodes": [{"providerID": "\#(node.id)", "name": "\#(node.name)"}]}"#)
        let named = ContinuousClock.now
        try await expectLogged("done: remove \(node.name)", by: keeper)
        harness.say("from a removal request to a released host: \(text(seconds(since: named)))")
        let drains: [RunEvent] = keeper.events.filter { $0.kind == .stepDone && $0.action == .drainNode }
        let drained: [String] = drains.compactMap { $0.address?.name }
        try check(drained == [node.name], "the keeper has drained \(drained)")
    }

    private func ask(_ method: String, _ request: String, expecting wanted: String = "{}") async throws {
        let answer = try await harness.autoscaler(of: cluster.name, "call", method, request)
        try check(answer == wanted, "the keeper answers \(method) with \(answer) instead of \(wanted)")
    }

    private func node(on host: Host) async throws -> (name: String, id: String) {
        let path =
            #"jsonpath={range .items[*]}{.status.addresses[?(@.type=="InternalIP")].address} "#
            + #"{.metadata.name} {.spec.providerID}{"\n"}{end}"#
        let lines = try await cluster.kubectl("get", "nodes", "-o", path)
        let words: [Substring] = lines.split(separator: "\n").first { $0.hasPrefix("\(host.address) ") }?.split(separator: " ") ?? []
        try check(words.count == 3, "no node is on \(host.rawValue):\n\(lines)")
        return (String(words[1]), String(words[2]))
    }

    /// Checks that Kubernetes and the autoscaler see the same pool.
    private func expectPool(on hosts: [Host]) async throws {
        let wanted = Set((hosts + [Host.cp1]).map(\.address))
        let ready = try await cluster.readyNodes()
        try check(ready == wanted, "the nodes that are ready are on \(ready.sorted()), and should be on \(wanted.sorted())")
        try await ask("Refresh", "{}")
        try await ask("NodeGroupTargetSize", #"{"id": "nodes"}"#, expecting: #"{"targetSize": \#(hosts.count)}"#)
    }

    private func expectPod(on host: Host) async throws {
        let name = try await node(on: host).name
        try await TwoZoneCluster.expectOnlyPod(on: name) {
            try await cluster.kubectl("get", "pods", "-o", TwoZoneCluster.podPlacementFormat)
        }
    }
}
