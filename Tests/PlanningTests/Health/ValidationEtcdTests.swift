import ClusterModel
import TestSupport
import Testing

@testable import Planning

/// A restore discards data, so `validate` may suggest one only if etcd itself reports that it has no leader.
@Suite struct ValidationEtcdTests {
    private func remedies(_ change: (inout HostFacts) -> Void) throws -> [String] {
        try ModelCluster.problems(.etcd, of: Fixtures.cluster(), after: change).map(\.remedy.text)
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

    @Test func memberThatIsCutOffIsOneProblemThatNamesThePeerPort() throws {
        var cluster = Fixtures.cluster()
        cluster.spec.controlPlane.count = 3
        var model = ModelCluster(cluster)
        try model.converge()
        let name = "demo-control-plane-a-1"
        model.change(name) { facts in
            facts.etcd?.leader = nil
            facts.etcd?.errors = ["etcdserver: no leader"]
        }
        var seen = model.observation
        seen.cluster.controlPlane[name] = APIHealth(status: .notReady, details: ["etcd failed"])
        let roots = Validation.report(
            desired: model.desired, state: model.state, observation: seen, content: ModelCluster.content, now: model.now
        ).grouped(state: model.state, observation: seen).rootProblems.filter {
            $0.address.machine == name && [.etcd, .api].contains($0.condition)
        }
        #expect(roots.map(\.address) == ["etcd/\(name)"], "\(roots)")
        #expect(roots.first?.remedy.hasPrefix("check that TCP port 2380 is open") == true)
        #expect(roots.first?.consequences.contains { $0.condition == .api } == true)
    }
}
