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
        return RolloutPolicy(of: application, controller: Self.deployment.merging(change)).obstacle(toReplacing: pod, budgets: [])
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

    @Test func onlySlipwaysOwnRolloutIsContinued() {
        func rollout(replacing uid: JSONValue) -> JSONValue {
            ["status": ["replicas": 2], "spec": ["template": ["metadata": ["annotations": .object([RolloutPolicy.annotation: uid])]]]]
        }
        #expect(obstacle(rollout(replacing: "old")) == nil)
        #expect(obstacle(rollout(replacing: "older")) == .unfinished)
        #expect(obstacle(["metadata": ["generation": 3]]) == .unfinished)
    }
}
