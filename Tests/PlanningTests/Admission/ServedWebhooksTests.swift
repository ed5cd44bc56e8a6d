import ClusterModel
import Testing

@testable import Planning

extension ServedWebhooks.Entry {
    /// Returns a webhook whose pods have the label `app`.
    static func fixture(
        _ name: String, in namespace: String? = nil, resources: [JSONValue] = ["pods"], sparing spared: [JSONValue] = [],
        conditions: [JSONValue] = []
    ) throws -> Self {
        let webhook: JSONValue = [
            "name": .string(name), "clientConfig": ["service": ["namespace": .string(namespace ?? name), "name": .string(name)]],
            "rules": [["apiGroups": ["*"], "operations": ["CREATE", "UPDATE"], "resources": .array(resources)]],
            "namespaceSelector": [
                "matchExpressions": [["key": "kubernetes.io/metadata.name", "operator": "NotIn", "values": .array(spared)]]
            ],
            "matchConditions": .array(conditions),
        ]
        let parsed = try #require(AdmissionWebhook.all(in: ["webhooks": [webhook]], of: AdmissionWebhook.kinds[0]).first)
        return Self(parsed, service: try #require(parsed.service), podLabels: ["app": name])
    }
}

/// Which webhooks are set aside. `WebhookTests` lets a real API server judge the exemption.
@Suite struct ServedWebhooksTests {
    private func blockers(_ down: ServedWebhooks.Entry...) -> [String] { ServedWebhooks(down).blockers(among: down).map(\.webhook.name) }

    @Test func webhookThatCanReturnByItselfStays() throws {
        #expect(blockers(try .fixture("policy", sparing: ["policy"])) == [])
        #expect(blockers(try .fixture("policy", resources: ["deployments", "ingresses"])) == [])
        #expect(blockers(try .fixture("first", sparing: ["first"]), try .fixture("second", sparing: ["first", "second"])) == [])
    }

    @Test func webhookThatBlocksNodesOrItsOwnPodsIsSetAside() throws {
        #expect(blockers(try .fixture("policy", resources: ["*"], sparing: ["policy", "kube-system", "kube-node-lease"])) == ["policy"])
        #expect(blockers(try .fixture("policy")) == ["policy"])
        #expect(blockers(try .fixture("policy", resources: ["*/status"])) == ["policy"])
        #expect(blockers(try .fixture("injector", sparing: ["injector", "policy"]), try .fixture("policy")) == ["policy"])
    }

    @Test func oneOfTwoWebhooksThatBlockEachOtherIsEnough() throws {
        #expect(blockers(try .fixture("first", sparing: ["first"]), try .fixture("second", sparing: ["second"])) == ["first"])
    }

    @Test func uninstalledWebhookIsSetAsideOnlyForOthers() throws {
        var gone = try ServedWebhooks.Entry.fixture("gone")
        gone.podLabels = nil
        #expect(blockers(gone) == [])
        #expect(blockers(gone, try .fixture("policy", sparing: ["policy"])) == ["gone"])
    }

    @Test func puttingBackRestoresTheUsersConditions() throws {
        let own: JSONValue = ["name": "policy", "matchConditions": [["name": "own", "expression": "true"]]]
        let before: JSONValue = ["metadata": ["resourceVersion": "7"], "webhooks": [own, ["name": "plain"], ["name": "other"]]]
        let exemption = WebhookExemption(for: [try .fixture("policy")])
        let aside = exemption.patch(adding: ["policy", "plain"], to: exemption.patch(adding: ["policy"], to: before))
        #expect(aside["webhooks"]?.elements.map { $0["matchConditions"]?.elements.count } == [2, 1, nil])
        #expect(WebhookExemption.patch(removing: ["policy", "plain"], from: aside) == before)
    }
}
