import ClusterModel
import Testing

@testable import Addons

/// Tests the order in which add-ons and their objects are installed and removed.
@Suite struct AddonOrderTests {
    private func reference(_ apiVersion: String, _ kind: String, _ name: String) -> AddonRecord.Reference {
        AddonRecord.Reference(["apiVersion": .string(apiVersion), "kind": .string(kind), "metadata": ["name": .string(name)]])
    }

    @Test func addonsDependOnControllersThatCleanUpAfterThem() {
        let notes = [
            AddonRecord(name: "buckets", digest: "", objects: [reference("example.com/v1", "Bucket", "files")]),
            AddonRecord(
                name: "operator", digest: "",
                objects: [reference("apiextensions.k8s.io/v1", "CustomResourceDefinition", "buckets.example.com")]),
            AddonRecord(name: "load-balancer", digest: "", objects: [reference("apps/v1", "Deployment", "controller")]),
        ]
        #expect(
            AddonOrder.needs(of: notes) == ["buckets": ["operator", "load-balancer"], "operator": ["load-balancer"], "load-balancer": []])
    }

    @Test(arguments: [
        ("v1", false), ("apps/v1", false), ("networking.k8s.io/v1", false), ("snapshot.storage.k8s.io/v1", true),
        ("gateway.networking.k8s.io/v1", true), ("postgresql.cnpg.io/v1", true),
    ])
    func customResourcesAreRecognized(apiVersion: String, isCustom: Bool) {
        #expect(reference(apiVersion, "Thing", "a").isCustom == isCustom)
    }

    /// Pods created before the webhook would never get their proxy injected.
    @Test func mutatingWebhookIsAppliedBeforeOtherPods() throws {
        func deployment(_ name: String) -> JSONValue {
            [
                "kind": "Deployment", "metadata": ["name": .string(name), "namespace": "mesh"],
                "spec": ["template": ["metadata": ["labels": ["app": .string(name)]]]],
            ]
        }
        func webhook(_ resource: String) -> JSONValue {
            [
                "kind": "MutatingWebhookConfiguration", "metadata": ["name": "injector"],
                "webhooks": [
                    [
                        "clientConfig": ["service": ["name": "injector", "namespace": "mesh"]],
                        "rules": [["resources": [.string(resource)]]],
                    ]
                ],
            ]
        }
        let service: JSONValue = [
            "kind": "Service", "metadata": ["name": "injector", "namespace": "mesh"], "spec": ["selector": ["app": "injector"]],
        ]
        let objects = [service, deployment("shop"), deployment("injector")]
        let order = AddonOrder.injectorsFirst(objects + [webhook("pods")])
        #expect(order == [service, deployment("injector"), webhook("pods"), deployment("shop")])
        #expect(AddonOrder.injectorsFirst(objects + [webhook("issuers")]) == objects + [webhook("issuers")])
    }
}
