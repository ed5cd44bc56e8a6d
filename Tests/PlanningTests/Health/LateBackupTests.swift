import ClusterModel
import TestSupport
import Testing

@testable import Planning

/// Tests that overdue or unsent etcd backups are reported before they are needed.
@Suite struct LateBackupTests {
    private static let controlPlaneNode = "demo-control-plane-a-1"

    private func problems(_ backups: BackupSpec, _ change: (inout HostFacts) -> Void) throws -> [String] {
        var cluster = Fixtures.cluster()
        cluster.spec.backups = backups
        return try ModelCluster.problems(.etcd, of: cluster, after: change).map(\.cause)
    }

    @Test func backupIsOverdueAfterTwoIntervals() throws {
        let hourly = BackupSpec()
        #expect(try problems(hourly) { $0.backupAge = Seconds(8000) } == [])
        #expect(try problems(hourly) { $0.backupAge = Seconds(8200) }.first?.contains("there should be one every 1h") == true)
        #expect(try problems(BackupSpec(every: Seconds(7200))) { $0.backupAge = Seconds(8200) } == [])
    }

    @Test func firstFailedUploadIsAWarning() throws {
        var cluster = Fixtures.cluster()
        cluster.spec.backups = BackupSpec(store: "s3://backups/slipway")
        var model = ModelCluster(cluster)
        try model.converge()
        for (age, warns) in [(5, false), (120, true)] {
            model.change(Self.controlPlaneNode) { $0.unsentBackupAge = Seconds(age) }
            let warnings = HealthWarnings(
                desired: model.desired, state: model.state, observation: model.observation, probes: Probes(), history: .init(),
                now: model.now)
            #expect(warnings.all.contains { $0.name == .backup } == warns)
        }
    }

    @Test func failingUploadsToTheBucketAreReported() throws {
        let sent = BackupSpec(store: "s3://backups/slipway")
        func change(_ age: Int?) -> (inout HostFacts) -> Void {
            { facts in
                facts.backupAge = Seconds(60)
                facts.unsentBackupAge = age.map { Seconds($0) }
            }
        }
        #expect(try problems(sent, change(nil)) == [])
        // The next upload may still succeed.
        #expect(try problems(sent, change(3700)) == [])
        #expect(try problems(sent, change(8200)).first?.contains("has reached s3://backups/slipway for") == true)
        #expect(try problems(BackupSpec(), change(8200)) == [], "the marker is left over from when a bucket was configured")
    }
}
