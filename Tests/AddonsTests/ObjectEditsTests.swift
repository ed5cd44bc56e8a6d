import Addons
import ClusterModel
import Testing

/// Live objects are shaped as the API server returns them, with defaults and `managedFields`.
@Suite struct ObjectEditsTests {
    private func entry(_ manager: String, _ fields: JSONValue, subresource: JSONValue? = nil) -> JSONValue {
        let entry: JSONValue = ["manager": .string(manager), "fieldsV1": fields]
        return subresource.map { entry.merging(["subresource": $0]) } ?? entry
    }

    private func edits(_ manifest: JSONValue, _ live: JSONValue, _ entries: [JSONValue], isBuiltIn: Bool = true) -> [String] {
        ObjectEdits(of: live.merging(["metadata": ["managedFields": .array(entries)]]), manifest: manifest, isBuiltIn: isBuiltIn).fields
    }

    @Test func defaultsAndNormalizedValuesAreNotEdits() {
        let manifest: JSONValue = ["spec": ["cpu": "0.5", "hostNetwork": false, "ports": [["port": 53]], "subjects": [["name": "a"]]]]
        let live: JSONValue = [
            "spec": [
                "cpu": "500m", "type": "ClusterIP", "ports": [["port": 53, "protocol": "TCP"]], "subjects": [["name": "a", "b": "c"]],
            ]
        ]
        let ports: JSONValue = [#"k:{"port":53,"protocol":"TCP"}"#: [".": [:], "f:port": [:]]]
        let own = entry("slipway", ["f:spec": ["f:cpu": [:], "f:hostNetwork": [:], "f:ports": ports, "f:subjects": [:]]])
        #expect(edits(manifest, live, [own]) == [])
    }

    @Test func emptiedRulesAreAnEditUnlessTheRoleIsAggregated() {
        let role: JSONValue = ["rules": [["verbs": ["list"]]]]
        #expect(edits(role, ["rules": .null], [entry("kubectl-patch", ["f:rules": [:]])]) == [".rules (kubectl-patch)"])
        #expect(edits(role, [:], [entry("slipway", ["f:metadata": ["f:labels": ["f:a": [:]]]])]) == [".rules"])
        let aggregated: JSONValue = ["aggregationRule": [:], "rules": []]
        #expect(edits(aggregated, aggregated.merging(role), [entry("clusterrole-aggregation-controller", ["f:rules": [:]])]) == [])
    }

    @Test func changedAndAddedKeysOfASelectorAreNamed() {
        let editor = entry("kubectl-edit", ["f:spec": ["f:selector": [:]]])
        #expect(
            edits(["spec": ["selector": ["app": "dns"]]], ["spec": ["selector": ["app": "x", "tier": "y"]]], [editor]) == [
                ".spec.selector.app (kubectl-edit)", ".spec.selector.tier (kubectl-edit)",
            ])
    }

    @Test func listItemsAreMatchedByTheirKeys() {
        let manifest: JSONValue = ["containers": [["name": "dns", "image": "a"], ["name": "log"]]]
        let live: JSONValue = ["containers": [["name": "extra"], ["name": "dns", "image": "b", "stdin": true]]]
        let own = entry("slipway", ["f:containers": [#"k:{"name":"dns"}"#: [".": [:], "f:name": [:]]]])
        let items: JSONValue = [#"k:{"name":"dns"}"#: ["f:image": [:]], #"k:{"name":"extra"}"#: [".": [:], "f:name": [:]]]
        #expect(
            edits(manifest, live, [own, entry("kubectl-edit", ["f:containers": items])]) == [
                ".containers[dns].image (kubectl-edit)", ".containers[log]", ".containers[extra] (kubectl-edit)",
            ])
    }

    @Test func autoscalersInjectorsAndRestartsAreNotEdits() {
        let manifest: JSONValue = ["spec": ["replicas": 2, "caBundle": "Cg==", "template": ["metadata": ["labels": ["a": "b"]]]]]
        let restarted: JSONValue = ["metadata": ["annotations": ["kubectl.kubernetes.io/restartedAt": "now"]]]
        let live = manifest.merging(["spec": ["replicas": 5, "caBundle": "LS0t", "template": restarted]])
        let annotations: JSONValue = ["f:annotations": [".": [:], "f:kubectl.kubernetes.io/restartedAt": [:]]]
        let others = [
            entry("cainjector", ["f:spec": ["f:caBundle": [:]]]),
            entry("kubectl-rollout", ["f:spec": ["f:template": ["f:metadata": annotations]]]),
        ]
        func scaled(by manager: String) -> [String] {
            edits(manifest, live, others + [entry(manager, ["f:spec": ["f:replicas": [:]]], subresource: "scale")])
        }
        #expect(scaled(by: "kube-controller-manager") == [])
        #expect(scaled(by: "kubectl") == [".spec.replicas (kubectl)"])
    }

    @Test func controllersMayChangeOnlyTheUsersOwnManifests() {
        let owner = [entry("operator", ["f:data": ["f:a": [:]]])]
        #expect(edits(["data": ["a": "1"]], ["data": ["a": "2"]], owner) == [".data.a (operator)"])
        #expect(edits(["data": ["a": "1"]], ["data": ["a": "2"]], owner, isBuiltIn: false) == [])
    }
}
