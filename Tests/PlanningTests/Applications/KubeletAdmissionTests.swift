import ClusterModel
import Planning
import TestSupport
import Testing

@Suite struct KubeletAdmissionTests {
    /// Three pods that request 400 MiB each, on a machine with 2 GiB. The newest comes first.
    private func rejected(_ kubelet: [String: JSONValue], labels: [String: String] = ["disk": "ssd"]) -> [String]? {
        var spec = Fixtures.cluster().spec
        spec.pools[0].kubelet = kubelet
        let pods = [3, 2, 1].map { age in
            var pod = PodObservation(
                namespace: "shop", name: "web-\(age)", uid: "\(age)", node: "n", phase: "Running", isReady: true, podIP: nil, labels: [:])
            pod.traits = .init(
                created: age, placement: PodPlacement(nodeSelector: ["disk": "ssd"]),
                requests: ComputeResources(milliCPUs: 0, memoryMiB: 400))
            return pod
        }
        var node = NodeObservation(name: "n", labels: labels)
        node.capacity = ComputeResources(milliCPUs: 2000, memoryMiB: 2048)
        return KubeletAdmission(of: Fixtures.machine(.worker).definition, in: spec).rejection(among: pods, on: node)?.pods.map(\.name)
    }

    @Test func newestPodsAreRejected() {
        #expect(rejected(["maxPods": 1]) == ["web-2", "web-3"])
        #expect(rejected(["kubeReserved": ["memory": "1Gi"]]) == ["web-3"])
        #expect(rejected(["evictionHard": ["memory.available": "1Gi"]]) == ["web-2", "web-3"])
        #expect(rejected(["evictionHard": ["memory.available": "50%"]]) == ["web-2", "web-3"])
        #expect(rejected(["podsPerCore": 1, "maxPods": 50]) == ["web-3"])
    }

    @Test func podsThatSelectALostLabelAreRejected() {
        #expect(rejected([:], labels: [:]) == ["web-1", "web-2", "web-3"])
    }

    @Test func settingsThatLeaveRoomRejectNothing() {
        #expect(rejected(["maxPods": 3, "kubeReserved": ["memory": "700Mi", "cpu": "2"]]) == nil)
        #expect(rejected(["containerLogMaxFiles": 4, "podsPerCore": 0]) == nil)
    }
}
