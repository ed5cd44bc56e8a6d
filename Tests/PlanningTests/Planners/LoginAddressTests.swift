import ClusterModel
import TestSupport
import Testing

@testable import Planning

@Suite struct LoginAddressTests {
    @Test func newLoginAddressesReplaceNoMachine() throws {
        var cluster = Fixtures.cluster(workers: 1, zones: ["a"])
        cluster.spec.cloud = CloudSpec(provider: .hosts, hosts: HostsCloudSpec())
        cluster.spec.controlPlane = ControlPlaneSpec(count: 1, zones: ["a"], instanceType: "host")
        cluster.spec.controlPlane.hosts = [HostSpec(address: Fixtures.address("192.0.2.1"))]
        cluster.spec.pools[0].instanceType = "host"
        cluster.spec.pools[0].hosts = [HostSpec(address: Fixtures.address("192.0.2.2"))]
        var model = ModelCluster(cluster)
        try model.converge()
        func line(_ role: MachineRole, at login: String) throws -> HostSpec {
            let machine = try #require(model.state.machines.values.first { $0.definition.role == role })
            return HostSpec(address: Fixtures.address(login), clusterAddress: machine.address)
        }
        cluster.spec.controlPlane.hosts = [try line(.controlPlane, at: "198.51.100.1")]
        cluster.spec.pools[0].hosts = [try line(.worker, at: "198.51.100.2")]
        model.desired = cluster
        let actions = Set(try model.plan().steps.map(\.action.name))
        #expect(actions.isSubset(of: [.connect, .storeRecoveryBundle]))
    }
}
