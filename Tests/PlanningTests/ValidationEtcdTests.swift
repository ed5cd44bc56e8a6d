import ClusterModel
import TestSupport
import Testing

@testable import Planning

/// A restore discards data, so `validate` may suggest one only if etcd itself reports that it has no leader.
@Suite struct ValidationEtcdTests {
    private func remedies(_ change: (inout HostFacts) -> Void) throws -> [String] {
        try ModelCluster.problems("etcd", of: Fixtures.cluster(), after: change).map(\.remedy)
    }

    @Test func leaderlessEtcdSuggestsARestore() throws {
        let remedy = try #require(try remedies { $0.etcd?.leader = nil }.first)
        #expect(remedy.contains("slipway restore cluster demo"))
    }

    @Test func hungEtcdSuggestsItsLog() throws {
        let remedy = try #require(try remedies { $0.etcd = nil }.first)
        #expect(remedy.contains("journalctl -u etcd") && !remedy.contains("restore"))
    }

    @Test func damagedFilesAreRepairedBeforeARestoreIsSuggested() throws {
        let remedies = try remedies { facts in
            facts.etcd?.leader = nil
            facts.damagedFiles = ["/etc/systemd/system/etcd.service"]
        }
        #expect(!remedies.isEmpty && !remedies.contains { $0.contains("restore") })
    }
}
