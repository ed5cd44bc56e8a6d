import ClusterModel
import TestSupport
import TestTiers
import Testing

/// Scales pools, and kills rolls repeatedly. Part of `make test-long`.
@Suite("RollingLongTests", .tier(.long), .serialized, .harness("rolling-long"), .needsMachines)
struct RollingLongTests {
    /// The stages of replacing one machine, in order.
    private static let stages: [(kind: RunEvent.Kind, action: Action.Name)] = [
        (.stepStarted, .createMachine), (.stepDone, .installContent), (.stepStarted, .admitNode), (.stepDone, .cordonNode),
        (.stepStarted, .deleteNode), (.stepStarted, .deleteMachine),
    ]

    @Test("a pool grows from one to four and shrinks to two while its pods run")
    func poolScalesWhilePodsRun() async throws {
        try await withHarness { harness in
            let cluster = TwoZoneCluster(store: harness.store("state"))
            try await cluster.create(workers: 1)
            try await cluster.deploySteady(replicas: 4)
            try await cluster.limit(unavailable: 1)
            for count in [4, 2] {
                try await cluster.store.slipway("set", "cluster", TwoZoneCluster.name, "spec.pools[nodes].count=\(count)").expect(0)
                try await cluster.store.slipway("update", "cluster", TwoZoneCluster.name, "--yes").expect(0)
                try check(try await cluster.workers().count == count, "the pool does not have \(count) machines")
                if count == 4 { try await cluster.kubectl("rollout", "restart", "deployment/steady") }
                try await cluster.kubectl("rollout", "status", "deployment/steady", "--timeout=500s")
                try await cluster.expectSettled()
            }
        }
    }

    @Test("a roll that is killed at six stages resumes each time, with the same result as an uninterrupted one")
    func rollKilledSixTimesConverges() async throws {
        try await withHarness { harness in
            let cluster = TwoZoneCluster(store: harness.store("state"))
            try await cluster.create(workers: 2)
            let old = try await cluster.workers()
            try await cluster.store.slipway("set", "cluster", TwoZoneCluster.name, "spec.pools[nodes].instanceType=local.medium").expect(0)
            for stage in Self.stages {
                let moment = Moment("\(stage.kind) \(stage.action)") { $0.kind == stage.kind && $0.action == stage.action }
                try await cluster.store.kill(at: moment, ["rolling-update", "cluster", TwoZoneCluster.name, "--yes"])
            }
            try await cluster.store.slipway("rolling-update", "cluster", TwoZoneCluster.name, "--yes").expect(0)
            let new = try await cluster.workers()
            try check(new.count == 2 && Set(new).isDisjoint(with: old), "the pool is now \(new)")
            try await cluster.expectSettled()
            try await cluster.kubectl("rollout", "status", "deployment/steady", "--timeout=500s")
            let host = try await HostMachines(TwoZoneCluster.name, of: cluster.store)
            try check(host.leaders().count == 3, "machines run: \(host.leaders().keys.sorted())")
            try await cluster.store.slipway("delete", "cluster", TwoZoneCluster.name, "--yes").expect(0)
            try await EndToEndTests.expectNothing(host, harness)
        }
    }
}
