import ClusterModel
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

@Suite struct RepairWithoutEtcdTests {
    private static let made = CreatedCluster(Fixtures.cluster(workers: 1))

    @Test func apiServerRepairDoesNotBlockEtcdStart() async throws {
        try await Self.made.copy { harness in
            let unit = "/etc/systemd/system/kube-apiserver.service"
            harness.simulator.machine(Harness.controlPlaneNode) { machine in
                machine.services[.etcd] = .inactive
                machine.files[unit] = SimulatedFile("by hand")
                machine.damagedFiles = [unit]
            }
            _ = try await harness.update()
            #expect(try await harness.validate() == [:])
        }
    }
}
