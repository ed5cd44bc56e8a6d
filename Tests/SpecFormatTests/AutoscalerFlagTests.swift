import ClusterModel
import Foundation
import SpecFormat
import Testing

@Suite struct AutoscalerFlagTests {
    @Test(arguments: [
        ("1.33.4", "scan-interval", true), ("1.33.4", "scan-intervall", false), ("1.35.6", "alsologtostderrthreshold", false),
        ("1.36.3", "alsologtostderrthreshold", true), ("1.37.0", "alsologtostderrthreshold", true),
    ])
    func flagsFollowTheRelease(release: String, flag: String, isKnown: Bool) {
        let text = Specs.text("kubernetesVersion: \(release)\naddons: [{name: autoscaler, flags: {\(flag): x}}]")
        let messages: [String] = Specs.findings(text).map(\.message)
        #expect(messages.contains("cluster-autoscaler has no flag '\(flag)'") != isKnown, "\(messages)")
    }

    @Test func everyAutoscalerReleaseHasItsFlagsRecorded() {
        let facts = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../BootstrapTests/Facts").standardized
        for row in ReleaseTable.rows {
            let version = ReleaseTable.autoscaler(for: KubernetesVersion(major: 1, minor: row.minor, patch: 0))
            let isRecorded = FileManager.default.fileExists(atPath: "\(facts.path)/autoscaler-\(version).txt")
            #expect(isRecorded, "run scripts/known-settings --autoscaler \(version) FILE")
        }
    }
}
