import ClusterModel
import TestSupport
import Testing

@testable import Operations

@Suite struct RecoveryPlaceTests {
    private func cluster(on address: String) -> Cluster {
        var cluster = Fixtures.cluster()
        cluster.spec.cloud = CloudSpec(provider: .hosts, hosts: HostsCloudSpec())
        cluster.spec.controlPlane.hosts = [HostSpec(address: Fixtures.address(address))]
        return cluster
    }

    private func hosts(_ place: CloudLocation?) -> [String] {
        guard let inventory = place?.inventory else { return [] }
        return inventory.listed.keys.map { "\($0)" }.sorted()
    }

    private var old: ClusterState { ClusterState(lineage: "lineage", uid: "0011aabb", desired: cluster(on: "192.0.2.1")) }

    @Test func specFilesHostsOverrideOlderCopy() {
        let place = RecoveryPlace(old, given: cluster(on: "192.0.2.2"))
        #expect(hosts(place.first) == ["192.0.2.2"])
        #expect(hosts(place.widened(by: cluster(on: "192.0.2.3"))) == ["192.0.2.2", "192.0.2.3"])
        #expect(hosts(place.strict) == ["192.0.2.2"])
    }

    @Test func controlPlaneComesFromTheSpecsAndTheOlderCopy() {
        var leaving = Fixtures.machine(.controlPlane)
        leaving.host = HostSpec(address: Fixtures.address("192.0.2.1"))
        var state = old
        state.machines[leaving.name] = leaving
        let place = RecoveryPlace(state, given: cluster(on: "192.0.2.2")).widened(by: cluster(on: "192.0.2.3"))
        #expect(place?.inventory?.controlPlane == Set((1...3).map { Fixtures.address("192.0.2.\($0)") }))
    }

    @Test func specFileForAnotherCloudIsIgnored() {
        let place = RecoveryPlace(old, given: Fixtures.cluster())
        for candidate in [place.first, place.widened(by: old.desired), place.strict] as [CloudLocation?] {
            #expect(hosts(candidate) == ["192.0.2.1"])
        }
    }

    @Test func onlyStrictSearchRequiresAllHostsAndNoneIsForgotten() {
        let place = RecoveryPlace(cluster(on: "192.0.2.1"))
        #expect(place.first.inventory?.requiresAllResponses == false)
        #expect(place.first.inventory?.forgetsUnreachableHosts == false)
        #expect(place.strict?.inventory?.requiresAllResponses == true)
    }
}
