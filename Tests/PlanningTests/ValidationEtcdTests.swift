import ClusterModel
import TestSupport
import Testing

@testable import Planning

/// A restore discards data, so `validate` may suggest one only if etcd itself reports that it has no leader.
@Suite struct ValidationEtcdTests {
    private func remedies(_ change: (inout HostFacts) -> Void) throws -> [String] {
        var model = ModelCluster(Fixtures.cluster())
        try model.converge()
        model.change("demo-control-plane-a-1", change)
        let report = Validation.report(
            desired: model.desired, state: model.state, observation: model.observation, content: ModelCluster.content, now: model.now)
        return try #require(report.conditions.first { $0.name == "etcd" }).problems.map(\.remedy)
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
