import ClusterModel
import Testing

@testable import Drivers

/// Tests when a rollout is complete, following `kubectl rollout status`.
@Suite struct RolloutTests {
    private func isDone(_ kind: String, _ spec: JSONValue, _ status: JSONValue) -> Bool {
        Rollout(["kind": .string(kind), "metadata": ["generation": 2], "spec": spec, "status": status]).isDone
    }

    /// Pods below the partition are not updated.
    @Test(arguments: [(0, false), (1, true)]) func podsBelowThePartitionAreNotAwaited(updated: Int, expected: Bool) {
        let spec: JSONValue = ["replicas": 3, "updateStrategy": ["type": "RollingUpdate", "rollingUpdate": ["partition": 2]]]
        #expect(
            isDone("StatefulSet", spec, ["observedGeneration": 2, "readyReplicas": 3, "updatedReplicas": .int(updated)]) == expected)
    }

    /// With four replicas, the last new pod isn't available yet and an old pod is counted instead.
    @Test(arguments: [(4, false), (3, true)]) func rolloutWaitsForOldPodsToBeDeleted(replicas: Int, expected: Bool) {
        let status: JSONValue = ["observedGeneration": 2, "replicas": .int(replicas), "updatedReplicas": 3, "availableReplicas": 3]
        #expect(isDone("Deployment", ["replicas": 3], status) == expected)
    }

    @Test func pausedDeploymentIsNotAwaited() {
        #expect(isDone("Deployment", ["replicas": 3, "paused": true], ["observedGeneration": 2]))
        #expect(!isDone("Deployment", ["replicas": 3], ["observedGeneration": 2]))
    }

    @Test func flappingPodsDoNotCountAsProgress() {
        var record = RolloutRecord()
        func track(_ ready: Int) -> Bool {
            record.track(
                Rollout(["kind": "StatefulSet", "spec": ["replicas": 3], "status": ["updatedReplicas": 3, "readyReplicas": .int(ready)]]))
        }
        #expect([track(1), track(2), track(1), track(2), track(3)] == [true, true, false, false, true])
    }
}
