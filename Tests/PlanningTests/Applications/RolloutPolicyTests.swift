import ClusterModel
import Planning
import Testing

@Suite struct RolloutPolicyTests {
    private static let deployment: JSONValue = [
        "metadata": ["generation": 2], "status": ["observedGeneration": 2, "replicas": 1, "updatedReplicas": 1],
        "spec": ["replicas": 1, "strategy": ["rollingUpdate": ["maxSurge": "25%", "maxUnavailable": "25%"]]],
    ]

    private func obstacle(_ change: JSONValue, apiVersion: String = "apps/v1", claims: [String]? = nil) -> RolloutPolicy.Obstacle? {
        let pod = PodObservation(
            namespace: "shop", name: "web-1", uid: "old", node: "a", phase: "Running", isReady: true, podIP: nil, labels: [:],
            claims: claims)
        let application = Application(namespace: "shop", kind: "Deployment", name: "web", apiVersion: apiVersion)
        return RolloutPolicy(of: application, controller: Self.deployment.merging(change)).obstacle(
            toReplacing: pod, among: [pod], budgets: [])
    }

    @Test func strategyIsResolvedForOneReplica() {
        let cases: [(surge: JSONValue, unavailable: JSONValue, isAllowed: Bool)] = [
            ("25%", "25%", true), ("1%", "99%", true), ("200%", 0, true), (1, 0, true), (1, 1, false), (1, "100%", false),
            ("0%", "25%", false),
        ]
        for item in cases {
            let found = obstacle(["spec": ["strategy": ["rollingUpdate": ["maxSurge": item.surge, "maxUnavailable": item.unavailable]]]])
            #expect(found == (item.isAllowed ? nil : .strategy), "\(item)")
        }
    }

    @Test func claimsAndLookalikesNeverGetASecondPod() {
        #expect(obstacle([:], claims: ["data"]) == .claim)
        #expect(obstacle([:], apiVersion: "gateway.example.com/v1") == .kind)
    }

    @Test func onlyAnOwnersStuckRolloutIsAnObstacle() {
        func rollout(replacing uid: JSONValue, reason: JSONValue) -> JSONValue {
            [
                "status": ["replicas": 2, "conditions": [["type": "Progressing", "reason": reason]]],
                "spec": ["template": ["metadata": ["annotations": .object([RolloutPolicy.annotation: uid])]]],
            ]
        }
        let stuck = rollout(replacing: "older", reason: "ProgressDeadlineExceeded")
        #expect(obstacle(stuck) == .stuck)
        #expect(obstacle(stuck.merging(["metadata": ["generation": 3]])) == nil, "a fix has just been deployed")
        #expect(obstacle(rollout(replacing: "older", reason: "ReplicaSetUpdated")) == nil)
        #expect(obstacle(rollout(replacing: "old", reason: "ProgressDeadlineExceeded")) == nil)
    }

    @Test func ownerCanOptOut() {
        #expect(obstacle(["metadata": ["annotations": ["slipway.dev/start-first": "false"]]]) == .optedOut)
        #expect(obstacle(["metadata": ["annotations": ["slipway.dev/start-first": "true"]]]) == nil)
    }

    @Test func statefulSetRollsOutUntilItsDueMembersAreUpdated() {
        let cases: [(strategy: JSONValue, current: JSONValue, updated: JSONValue, isRollingOut: Bool)] = [
            (["type": "RollingUpdate"], "new", 2, false), (["type": "RollingUpdate"], "old", 3, true),
            (["type": "OnDelete"], "old", 0, false),
            (["rollingUpdate": ["partition": 2]], "old", 0, true), (["rollingUpdate": ["partition": 2]], "old", 1, false),
        ]
        for item in cases {
            let object: JSONValue = [
                "spec": ["replicas": 3, "updateStrategy": item.strategy],
                "status": ["currentRevision": item.current, "updateRevision": "new", "updatedReplicas": item.updated],
            ]
            let policy = RolloutPolicy(of: Application(namespace: "shop", kind: "StatefulSet", name: "db"), controller: object)
            #expect(policy.isRollingOut == item.isRollingOut, "\(item)")
        }
    }
}
