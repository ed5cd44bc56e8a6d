import ClusterModel
import Foundation
import Testing

@testable import Planning

@Suite struct DrainTests {
    private let start = Date(timeIntervalSince1970: 1_800_000_000)

    private func pod(_ name: String, kind: String? = "ReplicaSet", _ change: (inout PodObservation) -> Void = { _ in }) -> PodObservation {
        var pod = PodObservation(
            namespace: "shop", name: name, uid: "uid-\(name)", node: "n", phase: "Running", isReady: true, podIP: nil, labels: [:],
            controller: kind.map { .init(kind: $0, name: "owner") })
        change(&pod)
        return pod
    }

    private func drain(_ options: DrainOptions = DrainOptions(timeout: Seconds(60))) -> Drain { Drain(options: options, start: start) }

    @Test func drainEvictsAllPodsAtOnceAndWaitsForThem() {
        var drain = drain()
        let pods = [pod("a"), pod("b")]
        #expect(drain.next(pods: pods, now: start) == .evict(pods))
        for pod in pods { drain.answered(pod, .accepted, now: start) }
        #expect(drain.next(pods: pods, now: start + 1) == .wait, "no pod is evicted twice")
        // A pod with the same name but a new UID, on another node, is a different pod.
        #expect(drain.next(pods: [], now: start + 2) == .done)
    }

    @Test func podThatKeepsReturningIsLeftOnTheNode() {
        var drain = drain()
        for name in ["first", "second"] {
            #expect(drain.next(pods: [pod(name)], now: start) == .evict([pod(name)]))
            drain.answered(pod(name), .accepted, now: start)
        }
        #expect(drain.next(pods: [pod("third")], now: start) == .done)
    }

    @Test func progressNamesTheAwaitedPod() {
        #expect(drain().progress([pod("a") { $0.isEnding = true }]) == "1 pod left to move; waiting for shop/a to terminate")
        let held = pod("a") { $0.finalizers = ["example.com/hold"] }
        #expect(drain().progress([pod("b"), held]) == "2 pods left to move; waiting for shop/a and its finalizer example.com/hold")
    }

    @Test func overduePodIsForceDeletedUnlessUnsafe() {
        var drain = drain(DrainOptions(timeout: Seconds(900)))
        let safe = [pod("a"), pod("b", kind: "StatefulSet") { $0.isStopped = true }]
        let unsafe = [
            pod("c", kind: "StatefulSet"), pod("d") { $0.claims = ["data"] }, pod("e") { $0.finalizers = ["example.com/hold"] },
            pod("f") { $0.gracePeriod = Seconds(600) },
        ]
        let ending = (safe + unsafe).map { pod in
            var pod = pod
            pod.isEnding = true
            return pod
        }
        #expect(drain.next(pods: ending, now: start) == .wait)
        #expect(drain.next(pods: ending, now: start + 89) == .wait)
        #expect(drain.next(pods: ending, now: start + 91) == .forceDelete(Array(ending.prefix(safe.count))))
    }

    @Test func mirrorAndDaemonSetPodsAreNotEvicted() {
        var drain = drain()
        let mirror = pod("mirror", kind: "Node") { $0.isMirror = true }
        let daemon = pod("daemon", kind: "DaemonSet") { $0.usesEmptyDir = true }
        #expect(drain.next(pods: [mirror, daemon], now: start) == .done)
    }

    @Test func unmanagedAndEmptyDirPodsNeedAFlag() {
        let bare = pod("bare", kind: nil)
        let orphan = pod("orphan", kind: "DaemonSet")
        let scratch = pod("scratch") { $0.usesEmptyDir = true }
        var strict = drain()
        guard
            case .refuse(let refused) = strict.next(
                pods: [bare, orphan, scratch, pod("fine")], orphans: [orphan.uid], now: start)
        else {
            Issue.record("nothing was refused")
            return
        }
        #expect(refused.map(\.pod.name) == ["bare", "orphan", "scratch"])
        #expect(refused.map(\.flag) == ["--delete-unmanaged-pods", "--delete-unmanaged-pods", "--delete-emptydir-data"])
        var lenient = drain(DrainOptions(timeout: Seconds(60), deletesEmptyDirData: true, deletesUnmanagedPods: true))
        #expect(lenient.next(pods: [bare, orphan, scratch], orphans: [orphan.uid], now: start) == .evict([bare, orphan, scratch]))
    }

    @Test func finishedPodNeedsNoFlag() {
        var drain = drain()
        let job = pod("job", kind: nil) {
            $0.phase = "Succeeded"
            $0.usesEmptyDir = true
        }
        #expect(drain.next(pods: [job], now: start) == .evict([job]))
    }

    @Test func blockedEvictionIsRetriedEveryFiveSecondsUntilTimeout() {
        var drain = drain()
        let pods = [pod("a")]
        for attempt in 0..<12 {
            let now = start + Double(attempt * 5)
            #expect(drain.next(pods: pods, now: now) == .evict(pods))
            drain.answered(pods[0], .blocked(reason: "budget"), now: now)
            #expect(drain.next(pods: pods, now: now + 4.9) == .wait)
        }
        #expect(drain.next(pods: pods, now: start + 60) == .giveUp([.init(pod: pods[0], reason: "budget")]))
    }

    @Test func podThatNeverTerminatesIsReportedWithoutABudget() {
        var drain = drain()
        let pods = [pod("slow")]
        _ = drain.next(pods: pods, now: start)
        drain.answered(pods[0], .accepted, now: start)
        #expect(drain.next(pods: pods, now: start + 61) == .giveUp([.init(pod: pods[0], reason: nil)]))
    }

    @Test func podWithinItsGracePeriodIsReportedAsSuch() {
        var drain = drain()
        let pods = [pod("slow") { $0.gracePeriod = Seconds(600) }]
        drain.answered(pods[0], .accepted, now: start)
        #expect(drain.next(pods: pods, now: start + 61) == .giveUp([.init(pod: pods[0], reason: nil, isInGracePeriod: true)]))
    }

    @Test func forcedDrainLetsEveryPodUseItsGracePeriod() {
        var options = DrainOptions(timeout: Seconds(20))
        options.isForced = true
        var drain = drain(options)
        let (job, guarded) = (pod("job", kind: "Job") { $0.gracePeriod = Seconds(600) }, pod("web"))
        drain.answered(job, .accepted, now: start)
        drain.answered(guarded, .blocked(reason: "budget"), now: start)
        #expect(drain.next(pods: [job, guarded], now: start + 20) == .delete([guarded]))
        #expect(drain.next(pods: [guarded], now: start + 50) == .wait)
        #expect(drain.next(pods: [job], now: start + 600) == .wait)
        #expect(drain.next(pods: [job], now: start + 606) == .done)
    }

    @Test(arguments: [true, false]) func podWithoutAControllerIsAwaitedOnlyIfItEndsByItself(runsOnce: Bool) {
        var drain = drain()
        var task = pod("build", kind: nil) { $0.traits = .init(runsOnce: runsOnce) }
        let refusal = Drain.Move.refuse([.init(pod: task, why: "no controller will re-create it", flag: "--delete-unmanaged-pods")])
        #expect(drain.next(pods: [task], now: start) == (runsOnce ? .wait : refusal))
        #expect(drain.next(pods: [task], now: start + 60) == refusal)
        task.phase = "Succeeded"
        var patient = self.drain()
        #expect(patient.next(pods: [task], now: start + 6) == .evict([task]))
    }

    @Test func heldPodDoesNotUseUpTheTimeout() {
        var drain = drain()
        let pods = [pod("last")]
        drain.hold(pods[0], because: "it is the last one", now: start + 59)
        #expect(drain.next(pods: pods, now: start + 100) == .evict(pods))
    }

    @Test func impossibleEvictionStopsTheDrainImmediately() {
        var drain = drain()
        let pods = [pod("a"), pod("b")]
        drain.answered(pods[0], .impossible(reason: "two budgets"), now: start)
        #expect(drain.next(pods: pods, now: start) == .stop(pod: pods[0], reason: "two budgets"))
    }

    @Test func podsOnADeadKubeletCountAsGoneAfterTheirGracePeriod() {
        var drain = drain()
        let pods = [pod("a") { $0.gracePeriod = Seconds(10) }]
        drain.answered(pods[0], .accepted, now: start)
        #expect(drain.next(pods: pods, nodeIsReady: false, now: start + 1) == .wait)
        #expect(drain.next(pods: pods, nodeIsReady: true, now: start + 16) == .wait)
        #expect(drain.next(pods: pods, nodeIsReady: false, now: start + 17) == .wait, "a restarting kubelet is not dead")
        #expect(drain.next(pods: pods, nodeIsReady: false, now: start + 33) == .done)
    }

    /// The budget already counts these pods as unavailable, and would block the machine's replacement forever.
    @Test(arguments: [EvictionResult.blocked(reason: "budget"), .impossible(reason: "two budgets")])
    func budgetsDoNotBlockPodsOnADeadKubelet(_ answer: EvictionResult) {
        var drain = drain()
        let pods = [pod("a") { $0.gracePeriod = Seconds(10) }]
        #expect(drain.next(pods: pods, nodeIsReady: false, now: start) == .evict(pods))
        drain.answered(pods[0], answer, now: start)
        #expect(drain.next(pods: pods, nodeIsReady: false, now: start + 4) == .wait)
        #expect(drain.next(pods: pods, nodeIsReady: false, now: start + 16) == .done)
    }

    @Test(arguments: [true, false]) func stoppedKubeletLeavesOnlyTheWaitForServices(nodeIsReady: Bool) {
        var drain = drain(DrainOptions(timeout: Seconds(2)))
        drain.hasKubelet = false
        let pods = [pod("a", kind: "StatefulSet")]
        #expect(drain.next(pods: pods, nodeIsReady: nodeIsReady, now: start) == .evict(pods))
        drain.answered(pods[0], .accepted, now: start)
        #expect(drain.next(pods: pods, nodeIsReady: nodeIsReady, now: start + 4) == .wait, "a short timeout doesn't end this wait")
        #expect(drain.progress(pods) == "kubelet can't stop pods: waiting 5 seconds for Services to stop using the evicted pods")
        #expect(drain.next(pods: pods, nodeIsReady: nodeIsReady, now: start + 5) == .done)
    }

    @Test func budgetHoldsWithoutKubeletWhileTheNodeShowsAsReady() {
        var drain = drain()
        drain.hasKubelet = false
        let pods = [pod("a")]
        drain.answered(pods[0], .blocked(reason: "budget"), now: start)
        #expect(drain.next(pods: pods, now: start + 30) == .evict(pods))
        #expect(drain.next(pods: pods, nodeIsReady: false, now: start + 31) == .evict(pods))
        #expect(drain.next(pods: pods, nodeIsReady: false, now: start + 37) == .done)
    }

    @Test func waitOnAnUnreadyNodeIsExplained() {
        var drain = drain()
        let pods = [pod("a") { $0.isEnding = true }]
        #expect(drain.next(pods: pods, nodeIsReady: false, now: start) == .wait)
        #expect(drain.progress(pods).contains("the node isn't ready, but may still be stopping shop/a: waiting out its grace period"))
    }

    @Test func gracePeriodIsCappedOnADeadKubelet() {
        var drain = drain()
        let pods = [pod("a") { $0.gracePeriod = Seconds(3600) }]
        _ = drain.next(pods: pods, nodeIsReady: false, now: start)
        drain.answered(pods[0], .accepted, now: start)
        #expect(drain.next(pods: pods, nodeIsReady: false, now: start + 59) == .wait)
        #expect(drain.next(pods: pods, nodeIsReady: false, now: start + 60) == .done)
    }

    @Test func podThatArrivesLateIsEvictedToo() {
        var drain = drain()
        let first = pod("a")
        _ = drain.next(pods: [first], now: start)
        drain.answered(first, .accepted, now: start)
        #expect(drain.next(pods: [first, pod("b")], now: start + 1) == .evict([pod("b")]))
    }
}
