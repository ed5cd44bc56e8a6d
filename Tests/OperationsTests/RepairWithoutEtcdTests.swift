import ClusterModel
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

@Suite struct RepairWithoutEtcdTests {
    private static let made = CreatedCluster(Fixtures.cluster(workers: 1))

    @Test func apiServerRepairDoesNotBlockEtcdStart() async throws {
        try await Self.made.copy { bench in
            let unit = "/etc/systemd/system/kube-apiserver.service"
            bench.world.machine(Bench.controlPlaneNode) { machine in
                machine.services[.etcd] = "inactive"
                machine.files[unit] = SimulatedFile("by hand")
                machine.damagedFiles = [unit]
            }
            _ = try await bench.update()
            #expect(try await bench.validate() == [:])
        }
    }
}
