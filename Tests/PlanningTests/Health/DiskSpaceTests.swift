import ClusterModel
import TestSupport
import Testing

@testable import Planning

/// Tests that a filling disk or etcd database is reported while there is still time to act.
@Suite struct DiskSpaceTests {
    private static let controlPlaneNode = "demo-control-plane-a-1"

    private func problems(_ condition: ValidationReport.Condition.Name, _ change: (inout HostFacts) -> Void) throws -> [ValidationReport
        .Problem]
    {
        try ModelCluster.problems(condition, of: Fixtures.cluster(), after: change)
    }

    @Test func fullDiskIsReportedBeforePodsAreEvicted() throws {
        // These simulated nodes have other problems too.
        func disks(_ used: Int) throws -> [String] {
            try problems(.nodes) { $0.diskUsed = used }.map(\.cause).filter { $0.contains("disk") }
        }
        #expect(try disks(91) == [])
        #expect(try disks(92) == ["its disk is 92 % full, and pods are evicted at 95 %"])
        #expect(DiskSpace.shortage(86, on: .aws) == nil && DiskSpace.shortage(87, on: .aws) != nil)
    }

    /// Etcd's log doesn't say how to fix this.
    @Test(arguments: ["its data takes 83 % of its 8 GiB quota", "memberID:1 alarm:NOSPACE "])
    func fullEtcdSuggestsDefragmenting(error: String) throws {
        let problem = try #require(try problems(.etcd) { $0.etcd?.errors = [error] }.first)
        #expect(problem.cause == "etcd says: \(error)")
        #expect(problem.remedy.hasSuffix("slipway ssh demo \(Self.controlPlaneNode) -- /opt/slipway/libexec/slipway-etcd-defragment"))
        #expect(try problems(.etcd) { $0.etcd?.errors = ["alarm:CORRUPT"] }.first?.remedy.contains("journalctl") == true)
    }
}
