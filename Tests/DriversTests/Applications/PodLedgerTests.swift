import ClusterModel
import Planning
import Testing

@testable import Drivers

@Suite struct PodLedgerTests {
    private func pod(_ name: String, on node: String, isReady: Bool = true, created: Int = 0) -> PodObservation {
        var pod = PodObservation(
            namespace: "shop", name: name, uid: name, node: node, phase: "Running", isReady: isReady, podIP: nil, labels: [:])
        pod.traits = .init()
        pod.traits?.created = created
        return pod
    }

    private func status(_ pods: PodObservation...) -> ApplicationStatus {
        var status = ApplicationStatus(
            needs: Availability(of: Application(namespace: "shop", kind: "Deployment", name: "web"), wanted: 3),
            policy: RolloutPolicy(of: Application(namespace: "shop", kind: "Deployment", name: "web"), controller: nil))
        status.pods = pods
        return status
    }

    @Test func replacementOfABrokenNodesPodDoesNotStandInForAnother() {
        var ledger = PodLedger(stoppedNodes: [], nodesWithoutKubelet: [], pods: [])
        let (evicted, staying) = (pod("web-1", on: "a"), pod("web-2", on: "b"))
        ledger.reserve([evicted], status(evicted, staying, pod("web-3", on: "broken", isReady: false)), on: "a")
        let later = status(staying, pod("web-4", on: "b"), pod("web-5", on: "b", isReady: false))
        #expect(ledger.shortfall(later, on: "a") == nil)
        #expect(ledger.startingReplacement(later, on: "a", existing: [])?.name == "web-5")
    }

    @Test(arguments: [(age: 5, awaited: "web-6"), (age: 600, awaited: nil)] as [(age: Int, awaited: String?)])
    func replacementOfAPodThatWasStartingDoesNotStandInForAReadyOne(age: Int, awaited: String?) {
        var ledger = PodLedger(stoppedNodes: [], nodesWithoutKubelet: [], pods: [])
        let (evicted, staying) = (pod("web-1", on: "a"), pod("web-2", on: "b"))
        ledger.reserve([evicted], status(evicted, staying, pod("web-4", on: "a", isReady: false, created: 1000 - age)), on: "a")
        let later = status(staying, pod("web-5", on: "c", created: 1000), pod("web-6", on: "c", isReady: false, created: 1000))
        #expect(ledger.shortfall(later, on: "a") == nil)
        #expect(ledger.startingReplacement(later, on: "a", existing: [])?.name == awaited)
    }

    @Test func nodeWithTheLastPodWaitsForAnotherDrainAfterItsOwnReservationHasEnded() {
        var ledger = PodLedger(stoppedNodes: [], nodesWithoutKubelet: [], pods: [])
        let (restarted, other) = (pod("web-1", on: "a"), pod("web-2", on: "b"))
        let before = status(restarted, other)
        ledger.reserve([restarted], before, on: "a")
        ledger.reserve([other], before, on: "b")
        let later = status(pod("web-3", on: "a"), other)
        #expect(ledger.earlierHolder(of: later, before: "a") == nil, "it still holds a reservation")
        ledger.release(before.application, on: "a", keepsExpectation: true)
        #expect(ledger.earlierHolder(of: later, before: "a") == "b")
    }

    @Test func replacementOfAnotherDrainDoesNotStandInForItsOwn() {
        var ledger = PodLedger(stoppedNodes: [], nodesWithoutKubelet: [], pods: [])
        let (own, staying, other) = (pod("web-1", on: "a"), pod("web-2", on: "b"), pod("web-3", on: "c"))
        ledger.reserve([other], status(own, staying, other), on: "c")
        ledger.reserve([own], status(own, staying, other), on: "a")
        let later = status(staying, pod("web-4", on: "b"), pod("web-5", on: "b", isReady: false))
        #expect(ledger.shortfall(later, on: "a") == nil)
        #expect(ledger.startingReplacement(later, on: "a", existing: ["web-2", "web-4", "web-5"])?.name == "web-5")
        #expect(ledger.startingReplacement(later, on: "a", existing: ["web-2", "web-4"]) == nil, "a later drain doesn't hold it up")
    }
}
