import ClusterModel
import TestSupport
import Testing

@testable import Planning

@Suite struct MachineHealthTests {
    /// The image of local machines has a disabled unit for etcd.
    @Test(arguments: [(MachineRole.worker, MachineHealth.healthy), (.controlPlane, .failing)])
    func onlyTheControlPlaneNeedsEtcd(_ role: MachineRole, _ health: MachineHealth) {
        let record = MachineRecord(
            name: "m", providerID: "m", zone: "a", role: role, instanceType: "t", address: Fixtures.address("10.0.0.1"), status: .running,
            tags: [:])
        let facts = HostFacts(specDigest: nil, services: [.etcd: "inactive", .kubelet: "active"])
        let node = NodeObservation(name: "m", conditions: [.init(type: "Ready", status: "True")])
        #expect(MachineHealth(role: role, record: record, host: .reached(facts), node: node) == health)
    }
}
