import ClusterModel
import Testing

@testable import KubernetesAPI

@Suite struct FieldHandoverTests {
    private func entry(_ manager: JSONValue, _ operation: JSONValue, _ fields: JSONValue) -> JSONValue {
        ["manager": manager, "operation": operation, "apiVersion": "v1", "fieldsV1": fields]
    }

    @Test func editorKeepsOnlyItsMetadata() {
        let labels: JSONValue = ["f:metadata": ["f:labels": ["f:team": [:]]]]
        let controller = entry("controller", "Update", ["f:data": ["f:c": [:]]])
        let entries = [
            entry("slipway", "Apply", ["f:data": ["f:a": [:]]]), controller,
            entry("kubectl-edit", "Update", labels.merging(["f:data": ["f:b": [:]]])),
        ]
        let wanted = [
            entry("slipway", "Apply", ["f:data": ["f:a": [:], "f:b": [:]]]), controller, entry("kubectl-edit", "Update", labels),
        ]
        #expect(ManagedFields.handedOver(entries, from: ["kubectl-edit"], to: "slipway") == wanted)
        #expect(ManagedFields.handedOver(wanted, from: ["kubectl-edit"], to: "slipway") == nil)
    }
}
