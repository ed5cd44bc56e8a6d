import ClusterModel
import TestSupport
import Testing

/// Tests which host entry a machine is matched to when login addresses change. The machines have the cluster addresses .1 and .2, and start
/// with the login addresses .101 and .102.
@Suite struct MovedHostTests {
    private func line(_ login: Int, cluster: Int? = nil, key: Int? = nil) -> HostSpec {
        HostSpec(address: Sample.address(login), hostKey: key.map { "SHA256:\($0)" }, clusterAddress: cluster.map(Sample.address))
    }

    /// - Returns: Each machine's login address after the entries are stored, and whether the machine can stay in the cluster.
    private func follow(_ lines: [HostSpec], network: String? = nil) -> [String] {
        var cluster = Sample.cluster(controlPlane: [200])
        var state = ClusterState(lineage: "lineage", uid: Sample.identity.uid, desired: cluster)
        for number in [1, 2] {
            var definition = Sample.definition(number, .worker)
            definition.host = line(100 + number, cluster: network == nil ? number : nil)
            let entry = MachineEntry(
                definition, token: "token", hostKeyFingerprint: "SHA256:\(number)", providerID: definition.name,
                address: Sample.address(number),
                accessAddress: definition.host?.address)
            state.apply(.machineIntended(entry))
        }
        cluster.spec.cloud.hosts?.network = network.map { Fixtures.cidr($0) }
        cluster.spec.pools[0].hosts = lines
        for _ in 1...2 { state.apply(.desired(cluster)) }
        return state.machines.values.sorted { $0.name < $1.name }.map { entry in
            let stays = PoolHosts("nodes", of: cluster.spec)?.lists(entry.definition) == true
            return "\((entry.loginAddress?.rawValue ?? 0) & 255) \(stays ? "stays" : "leaves")"
        }
    }

    @Test func clusterAddressIdentifiesHost() {
        #expect(follow([line(111, cluster: 1), line(2)]) == ["111 stays", "2 stays"])
    }

    @Test func hostKeyIdentifiesHost() {
        #expect(follow([line(111, key: 1), line(102)], network: "192.0.2.0/28") == ["111 stays", "102 stays"])
    }

    @Test func hostsCanSwapLogins() {
        #expect(follow([line(102, cluster: 1), line(101, cluster: 2)]) == ["102 stays", "101 stays"])
        #expect(follow([line(102, key: 1), line(101, key: 2)], network: "192.0.2.0/28") == ["102 stays", "101 stays"])
    }

    @Test func hostWithNewClusterAddressJoinsAgain() {
        #expect(follow([line(111, key: 1), line(102, cluster: 12)]) == ["111 leaves", "102 leaves"])
    }

    @Test func otherHostIsNotMistakenForMachine() {
        #expect(follow([line(111, cluster: 1, key: 7), line(102, cluster: 2), line(112, key: 2)]) == ["101 leaves", "102 stays"])
    }

    @Test func removedHostLosesLoginAddressTakenByAnother() {
        #expect(follow([line(102, cluster: 1)]) == ["102 stays", "2 leaves"])
    }
}
