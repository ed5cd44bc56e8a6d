import ClusterModel
import TestSupport
import Testing

/// Scales pools, and kills rolls repeatedly. Part of `make test-long`.
@Suite("RollingLongTests", .serialized, .harness("rolling-long"), .enabled(if: Setup.mayRun, Comment(rawValue: Setup.missing ?? "")))
struct RollingLongTests {
    /// The stages of replacing one machine, in order.
    private static let stages: [(kind: RunEvent.Kind, action: Action.Name)] = [
        (.stepStarted, .createMachine), (.stepDone, .installContent), (.stepStarted, .admitNode), (.stepDone, .cordonNode),
        (.stepStarted, .deleteNode), (.stepStarted, .deleteMachine),
    ]

    @Test("a pool grows from one to four and shrinks to two while its pods run")
    func poolScalesWhilePodsRun() async throws {
        try await withHarness { harness in
            let rough = TwoZoneCluster(store: harness.store("state"))
            try await rough.create(workers: 1)
            try await rough.deploySteady(replicas: 4)
            try await rough.limit(unavailable: 1)
            for count in [4, 2] {
                try await rough.store.slipway("set", "cluster", TwoZoneCluster.name, "spec.pools[nodes].count=\(count)").expect(0)
                try await rough.store.slipway("update", "cluster", TwoZoneCluster.name, "--yes").expect(0)
                try check(try await rough.workers().count == count, "the pool does not have \(count) machines")
                if count == 4 { try await rough.kubectl("rollout", "restart", "deployment/steady") }
                try await rough.kubectl("rollout", "status", "deployment/steady", "--timeout=500s")
                try await rough.expectSettled()
            }
        }
    }

    @Test("a roll that is killed at six stages resumes each time, with the same result as an uninterrupted one")
    func rollKilledSixTimesConverges() async throws {
        try await withHarness { harness in
            let rough = TwoZoneCluster(store: harness.store("state"))
            try await rough.create(workers: 2)
            let old = try await rough.workers()
            try await rough.store.slipway("set", "cluster", TwoZoneCluster.name, "spec.pools[nodes].instanceType=local.medium").expect(0)
            for stage in Self.stages {
                let moment = Moment("\(stage.kind) \(stage.action)") { $0.kind == stage.kind && $0.action == stage.action }
                try await rough.store.kill(at: moment, ["rolling-update", "cluster", TwoZoneCluster.name, "--yes"])
            }
            try await rough.store.slipway("rolling-update", "cluster", TwoZoneCluster.name, "--yes").expect(0)
            let new = try await rough.workers()
            try check(new.count == 2 && Set(new).isDisjoint(with: old), "the pool is now \(new)")
            try await rough.expectSettled()
            try await rough.kubectl("rollout", "status", "deployment/steady", "--timeout=500s")
            let host = try await HostMachines(TwoZoneCluster.name, of: rough.store)
            try check(host.leaders().count == 3, "machines run: \(host.leaders().keys.sorted())")
            try await rough.store.slipway("delete", "cluster", TwoZoneCluster.name, "--yes").expect(0)
            try await EndToEndTests.expectNothing(host, harness)
        }
    }
}
