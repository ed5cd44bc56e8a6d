import ClusterModel
import Planning
import Testing

@testable import Drivers

@Suite struct PodLedgerTests {
    private func pod(_ name: String, on node: String, isReady: Bool = true) -> PodObservation {
        PodObservation(namespace: "shop", name: name, uid: name, node: node, phase: "Running", isReady: isReady, podIP: nil, labels: [:])
    }

    private func status(_ pods: PodObservation...) -> ApplicationStatus {
        var status = ApplicationStatus(needs: Availability(of: Application(namespace: "shop", kind: "Deployment", name: "web"), wanted: 3))
        status.pods = pods
        return status
    }

    @Test func replacementOfABrokenNodesPodDoesNotStandInForAnother() {
        var ledger = PodLedger(stoppedNodes: [], nodesWithoutKubelet: [], pods: [])
        let (evicted, staying) = (pod("web-1", on: "a"), pod("web-2", on: "b"))
        ledger.reserve([evicted], status(evicted, staying, pod("web-3", on: "broken", isReady: false)), on: "a")
        let later = status(staying, pod("web-4", on: "b"), pod("web-5", on: "b", isReady: false))
        #expect(ledger.shortfall(later, on: "a") == nil)
        #expect(ledger.startingReplacement(later, on: "a")?.name == "web-5")
    }
}
