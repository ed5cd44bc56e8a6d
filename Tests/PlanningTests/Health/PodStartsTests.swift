import ClusterModel
import Foundation
import Testing

@testable import Planning

/// Whether a node or its pods are blamed. `EvidenceTests` has the errors of a real kubelet.
@Suite struct PodStartsTests {
    private var pods: [PodObservation] = []
    private var events: [JSONValue] = []

    private func pod(_ owner: String, in namespace: String, on node: String, isReady: Bool) -> PodObservation {
        var pod = PodObservation(
            namespace: namespace, name: "\(owner)-\(pods.count)", uid: "\(pods.count)", node: node, phase: isReady ? "Running" : "Pending",
            isReady: isReady, podIP: nil, labels: [:], controller: .init(kind: "ReplicaSet", name: owner))
        (pod.traits, pod.details) = (.init(created: isReady ? 0 : 1000), .init())
        return pod
    }

    private mutating func run(_ owner: String, on node: String) { pods.append(pod(owner, in: "shop", on: node, isReady: true)) }

    private mutating func fail(_ owner: String, in namespace: String = "shop", with error: String = "no luck", _ settings: [String: String])
    {
        var pod = pod(owner, in: namespace, on: "a", isReady: false)
        pod.details?.sandboxSettings = settings
        let times = [1000, 1060].map { JSONValue.string(Date(timeIntervalSince1970: $0).formatted(.iso8601)) }
        events.append([
            "reason": "FailedCreatePodSandBox", "message": .string("\(error) for \(pod.name)"), "involvedObject": ["uid": .string(pod.uid)],
            "firstTimestamp": times[0], "lastTimestamp": times[1],
        ])
        pods.append(pod)
    }

    private mutating func failContainer(_ owner: String, in namespace: String = "shop") {
        var pod = pod(owner, in: namespace, on: "a", isReady: false)
        (pod.podIP, pod.waiting) = ("10.244.1.9", "CreateContainerError: no such file")
        pod.details?.uncreatedImage = "\(owner):1"
        pods.append(pod)
    }

    private func blamed(at now: Int = 2000) -> [String] { PodStarts.failures(of: pods, events: events, now: now).map(\.node) }

    @Test mutating func typosOfOneTeamNeverBlameTheNode() {
        fail("web", ["limits": "memory=512"])
        #expect(blamed() == [])
        fail("web", ["limits": "memory=512"])
        fail("api", ["limits": "memory=256"])
        fail("job", with: "another error", ["securityContext": "runAsGroup"])
        #expect(blamed() == [])
    }

    @Test mutating func oneChartsTypoInTwoNamespacesDoesNotBlameTheNode() {
        for namespace in ["staging", "production"] { fail("web", in: namespace, ["limits": "memory=512"]) }
        #expect(blamed() == [])
    }

    @Test mutating func unlikeOwnersWithOneErrorBlameTheNode() {
        fail("web", ["limits": "memory=1Gi"])
        fail("db", in: "data", ["limits": "memory=2Gi"])
        #expect(blamed() == ["a"])
    }

    @Test mutating func siblingThatRunsElsewhereBlamesTheNode() {
        fail("web", ["limits": "memory=1Gi"])
        run("web", on: "a")
        run("api", on: "b")
        #expect(blamed() == [])
        run("web", on: "b")
        #expect(blamed() == ["a"])
    }

    @Test mutating func deletedRuntimeClassDoesNotBlameTheNode() {
        run("web", on: "b")
        fail("web", ["runtimeClassName": "gone"])
        #expect(blamed() == [])
    }

    @Test mutating func newRevisionIsNotComparedWithTheOldOne() {
        fail("db", ["limits": "memory=512"])
        run("db", on: "b")
        for index in pods.indices { pods[index].labels["controller-revision-hash"] = "\(index)" }
        #expect(blamed() == [])
    }

    @Test mutating func containerThatCannotBeCreatedCountsOnlyWithASiblingAndAfterAWhile() {
        failContainer("web")
        failContainer("api")
        #expect(blamed() == [])
        run("web", on: "b")
        #expect(blamed() == ["a"] && blamed(at: 1010) == [])
    }
}
