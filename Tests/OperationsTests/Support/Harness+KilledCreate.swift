import ClusterModel
import Engine
import SimulatedCloud
import Testing

extension Harness {
    /// Leaves a cluster whose etcd runs, but isn't marked as initialised.
    func killCreateAsEtcdForms(_ cluster: Cluster) async throws {
        simulator.fail { call, isAfter in
            let startsEtcd = call.contains("deliver") && call.contains("etcd.service")
            return isAfter && startsEtcd ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
        }
        await #expect(throws: RunFailure.self) { try await create(cluster) }
        simulator.fail(nil)
        #expect(try await !state().etcd.isInitialised)
        #expect(simulator.with { $0.machines.values.contains { $0.etcdID != nil } })
    }
}
