import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import Planning

/// Pods and namespaces that don't go away, and images that don't arrive.
@Suite struct PodRulesTests {
    private var scene = ProbeScene()

    private mutating func delete(_ owner: String, overdueBy seconds: Int, isStopped: Bool = false, finalizer: String? = nil) {
        scene.run(owner, on: "w1") { pod in
            (pod.isEnding, pod.isStopped, pod.finalizers) = (true, isStopped ? true : nil, finalizer.map { [$0] })
            pod.traits?.deletionTime = ProbeScene.now - seconds
        }
    }

    private mutating func deleteNamespace(secondsAgo: Int, blocker: JSONValue? = nil) throws {
        let time = Date(timeIntervalSince1970: Double(ProbeScene.now - secondsAgo)).formatted(.iso8601)
        let message = "Some resources are remaining: configmaps. has 1 resource instances, dbs.example.com has 2 resource instances"
        var namespace = try #require(
            EndingNamespace([
                "metadata": ["name": "shop", "deletionTimestamp": .string(time)],
                "status": ["conditions": [["type": "NamespaceContentRemaining", "status": "True", "message": .string(message)]]],
            ]))
        #expect(namespace.resources == ["configmaps", "dbs.example.com"])
        namespace.blockers = [blocker.flatMap { EndingNamespace.Blocker(resource: "dbs.example.com", metadata: $0) }].compactMap(\.self)
        scene.probes.api?.endingNamespaces = [namespace]
    }

    @Test mutating func podThatEndsInTimeIsNoProblem() throws {
        delete("slow", overdueBy: -3600)
        delete("web", overdueBy: 60)
        try deleteNamespace(secondsAgo: 900)
        #expect(scene.causes.isEmpty && scene.warnings.isEmpty)
    }

    @Test(arguments: [nil, "example.com/hold"]) mutating func readyNodeIsBlamedForAPodThatStillRuns(finalizer: String?) {
        delete("web", overdueBy: 300, finalizer: finalizer)
        #expect(scene.causes == ["node/w1: it can't stop shop/web-w1, which is minutes past the grace period"] && scene.warnings.isEmpty)
        scene.nodes[1].conditions = []
        #expect(scene.causes.isEmpty)
    }

    @Test mutating func hungRuntimeExplainsAPodThatStillRuns() {
        delete("web", overdueBy: 300)
        scene.print("hung containerd", on: "w1")
        #expect(scene.causes.count == 1 && scene.causes[0].contains("containerd runs, but doesn't respond"))
    }

    @Test mutating func finalizerOfAStoppedPodIsAWarning() {
        delete("web", overdueBy: 300, isStopped: true, finalizer: "example.com/hold")
        #expect(scene.causes.isEmpty)
        #expect(scene.warnings == ["stuck-deletion: the finalizer example.com/hold keeps the pod shop/web-w1 from being deleted"])
    }

    @Test mutating func stuckNamespaceNamesTheObjectAndItsFinalizer() throws {
        let blocker: JSONValue = ["name": "orders", "finalizers": ["example.com/backup"]]
        try deleteNamespace(secondsAgo: 30, blocker: blocker)
        #expect(scene.warnings.isEmpty)
        try deleteNamespace(secondsAgo: 900, blocker: blocker)
        #expect(
            scene.warnings == [
                "stuck-deletion: the finalizer example.com/backup of dbs.example.com/orders keeps the namespace shop from being deleted"
            ])
    }

    private mutating func failPull(_ owner: String, on node: String = "w1", _ error: String) {
        scene.run(owner, on: node) { pod in
            (pod.isReady, pod.waiting, pod.details) = (false, "ErrImagePull: \(error)", .init())
            pod.details?.unpulledImage = "\(owner):1"
        }
    }

    @Test mutating func imageThatRunsNowhereIsTheUsersMistake() {
        for owner in ["web", "api"] { failPull(owner, "dial tcp: lookup typo.example: no such host") }
        #expect(scene.causes.isEmpty && scene.warnings.isEmpty)
    }

    @Test(arguments: [("dial tcp: lookup registry.example: i/o timeout", true), ("registry.example/web:1: not found", false)])
    mutating func nodeThatGetsNoAnswerForSeveralImagesFails(error: String, fails: Bool) {
        for owner in ["web", "api"] { scene.run(owner, on: "w2") }
        failPull("web", error)
        #expect(scene.causes.isEmpty && scene.warnings.count == 1)
        failPull("api", error)
        #expect(scene.causes.map { $0.hasPrefix("node/w1: it keeps failing to pull the images") } == (fails ? [true] : []))
        #expect(scene.warnings.count == (fails ? 0 : 1))
    }

    @Test(arguments: ["pods", "no-tcp", "lossy"], [true, false]) mutating func podThatEndsWhileItIsPingedIsNoFault(
        reach: String, hasEnded: Bool
    ) {
        scene.run("web", on: "w2") { $0.podIP = "10.244.21.5" }
        let plan = ProbePlan.probes(
            for: Array(scene.state.machines.values), networked: ["w1", "w2"], spec: scene.state.desired.spec, pods: scene.pods)
        scene.print("peer w2 \(reach)", on: "w1")
        #expect(scene.probes.nodesOfSilentPods(in: plan) == ["w2"])
        scene.pods[0].isEnding = hasEnded
        scene.probes.dropFailuresOfEndedPods(in: plan, current: ["w2": scene.pods])
        #expect(scene.causes.isEmpty == hasEnded)
    }
}
