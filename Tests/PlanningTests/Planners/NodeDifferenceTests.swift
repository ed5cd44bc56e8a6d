import ClusterModel
import TestSupport
import Testing

@testable import Planning

/// A label or taint that was removed from the spec is a difference. One that Slipway didn't set is not.
@Suite struct NodeDifferenceTests {
    private let wanted = DesiredNode(podCIDR: Fixtures.cidr("10.244.3.0/24"), labels: ["a": "1"], taints: [])

    private func node(labels: [String: String] = ["a": "1"], taints: [Taint] = [], recorded: DesiredNode? = nil) -> NodeObservation {
        NodeObservation(
            name: "n", podCIDR: "10.244.3.0/24", labels: labels, annotations: recorded?.annotations ?? [:], taints: taints,
            conditions: [.init(type: "Ready", status: "True")])
    }

    @Test func staleManagedLabelIsADifference() {
        let before = DesiredNode(podCIDR: wanted.podCIDR, labels: ["a": "1", "old": "x"], taints: [])
        let difference = NodeDifference.first(wanted, node(labels: ["a": "1", "old": "x"], recorded: before), providerID: nil)
        #expect(difference == Reason("label old", old: "x", new: "none"))
        #expect(NodeDifference.first(wanted, node(labels: ["a": "1", "old": "x"], recorded: wanted), providerID: nil) == nil)
        #expect(NodeDifference.first(wanted, node(recorded: before), providerID: nil) == nil, "the label was already removed")
    }

    @Test func staleManagedTaintIsADifference() {
        let taint = Taint(key: "dedicated", value: "gpu", effect: .noSchedule)
        let before = DesiredNode(podCIDR: wanted.podCIDR, labels: ["a": "1"], taints: [taint])
        #expect(
            NodeDifference.first(wanted, node(taints: [taint], recorded: before), providerID: nil)
                == Reason("taint dedicated", old: "NoSchedule", new: "none"))
        #expect(NodeDifference.first(wanted, node(taints: [taint], recorded: wanted), providerID: nil) == nil)
    }
}
