import Addons
import ClusterModel
import Foundation
import Planning
import SimulatedCloud
import SpecFormat
import TestSupport
import Testing

@testable import Operations

/// The optional add-ons of AWS, which have webhooks.
@Suite struct AWSAddonTests {
    private static let version = KubernetesVersion(major: 1, minor: 36, patch: 3)
    private static let made = CreatedCluster(spec(), provider: .aws, versions: [version])
    private static let webhook = AddonSpec.podIdentityWebhook

    private static func spec(_ addons: [String] = [], manifests: [String: String] = [:]) -> Cluster {
        var cluster = Fixtures.cluster(workers: 1)
        cluster.spec.kubernetesVersion = version
        var aws = AWSCloudSpec(region: "eu-central-1")
        aws.issuerURL = "https://id.example.com"
        cluster.spec.cloud = CloudSpec(provider: .aws, aws: aws)
        cluster.spec.addons = addons.map { AddonSpec(name: $0) }
        cluster.spec.manifests = manifests.isEmpty ? nil : manifests.map { ManifestSpec(name: $0, content: $1) }
        return cluster
    }

    private func object(_ key: String, _ harness: Harness) async throws -> JSONValue? {
        let uid = try await harness.uid
        return harness.simulator.with { $0.networks[uid]?.objects[key] }
    }

    @Test(arguments: [(webhook, "slipway-pod-identity"), (AddonSpec.loadBalancerController, "slipway-load-balancer-controller")])
    func webhookGetsACertificateThatIsKeptAndRestored(addon: String, name: String) async throws {
        try await Self.made.copy { harness in
            let secret = "Secret/kube-system/\(name)"
            func certificate() async throws -> JSONValue {
                let data = try #require(try await object(secret, harness)?["data"])
                let webhooks = try await object("MutatingWebhookConfiguration/\(name)", harness)?["webhooks"]?.elements ?? []
                let trusted: [String] = webhooks.compactMap { $0["clientConfig"]?["caBundle"]?.text }
                #expect(trusted.count == 1 && trusted.first == data["ca.crt"]?.text)
                return data
            }
            var cluster = Self.spec([addon])
            let plan = try await harness.update(cluster).plan
            let first = try await certificate()
            let key = try #require(first["tls.key"]?.text)
            #expect(!String(decoding: try JSONEncoder().encode(plan), as: UTF8.self).contains(key))
            #expect(try await harness.update().plan.isEmpty)

            // The add-on is applied again if an object is missing.
            harness.simulator.network(try await harness.uid) { $0.objects["ServiceAccount/kube-system/\(name)"] = nil }
            #expect(try await harness.update(cluster).plan.targets(of: .applyAddon).count == 1)
            #expect(try await certificate() == first)

            harness.simulator.network(try await harness.uid) { $0.objects[secret] = nil }
            try await harness.update()
            #expect(try await certificate() != first)

            cluster.spec.addons = []
            try await harness.update(cluster)
            #expect(try await object(secret, harness) == nil)
        }
    }

    @Test func webhookRunsWhereTheAPIServersDo() async throws {
        try await Self.made.copy { harness in
            let cluster = Self.spec([Self.webhook])
            try await harness.update(cluster)
            let pod = try await object("DaemonSet/kube-system/slipway-pod-identity", harness)?["spec"]?["template"]?["spec"]
            let selector = try #require(pod?["nodeSelector"]?.members)
            let uid = try await harness.uid
            let nodes = harness.simulator.with { $0.networks[uid]?.nodes ?? [] }
            let selected = nodes.filter { node in selector.allSatisfy { node.labels[$0.key] == $0.value.text } }
            #expect(selected.count == 1 && selected.allSatisfy { $0.name.contains("control-plane") })
            #expect(cluster.spec.addonImages(on: .controlPlane).count == 1 && cluster.spec.addonImages(on: .worker).isEmpty)
        }
    }

    @Test func validateNamesPodsThatLackTheirRole() async throws {
        func pod(_ name: String, account: String = "web", env: JSONValue = [], phase: String = "Running", skip: String = "") -> JSONValue {
            let metadata: JSONValue = [
                "name": .string(name), "namespace": "shop", "annotations": ["eks.amazonaws.com/skip-containers": .string(skip)],
            ]
            let spec: JSONValue = ["serviceAccountName": .string(account), "containers": [["name": "app", "env": env]]]
            return ["kind": "Pod", "metadata": metadata, "spec": spec, "status": ["phase": .string(phase)]]
        }
        let annotations = JSONValue.object([Addon.roleAnnotation: "arn"])
        let objects: [String: JSONValue] = [
            "ServiceAccount/shop/web": ["metadata": ["name": "web", "namespace": "shop", "annotations": annotations]],
            "ServiceAccount/shop/plain": ["metadata": ["name": "plain", "namespace": "shop"]],
            "Pod/shop/missed": pod("missed"),
            "Pod/shop/served": pod("served", env: [["name": "AWS_ROLE_ARN", "value": "arn"]]),
            "Pod/shop/plain": pod("plain", account: "plain"),
            "Pod/shop/done": pod("done", phase: "Succeeded"),
            "Pod/shop/skipped": pod("skipped", skip: "proxy,app"),
        ]
        try await Self.made.copy { harness in
            try await harness.update(Self.spec([Self.webhook]))
            harness.simulator.network(try await harness.uid) { $0.objects.merge(objects) { $1 } }
            let warnings = try await ValidateCluster(harness.context)("demo").warnings.filter { $0.name == .podRole }
            #expect(warnings.map(\.cause) == ["these pods were created without the IAM role that their service account names: shop/missed"])
        }
    }

    @Test func manifestsThatRequestARoleWaitForTheWebhook() async throws {
        try await Self.made.copy { harness in
            let manifests = [
                "shop": "{apiVersion: v1, kind: ServiceAccount, metadata: {name: a, annotations: {\(Addon.roleAnnotation): x}}}",
                "network": "{apiVersion: v1, kind: ServiceAccount, metadata: {name: b}}",
            ]
            let steps = try await harness.update(Self.spec([Self.webhook], manifests: manifests), yes: false).plan.steps
            #expect(steps.filter { $0.after.contains("addon/\(Self.webhook)#apply-addon") }.map(\.address.name) == ["shop"])
        }
    }

    @Test func manifestsThatInstallThePodNetworkDoNotWaitForTheWebhook() async throws {
        let account = "{apiVersion: v1, kind: ServiceAccount, metadata: {name: NAME, annotations: {\(Addon.roleAnnotation): x}}}"
        let agent = "{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: agent}, spec: {template: {spec: {hostNetwork: true}}}}"
        let manifests = ["shop": account.replacing("NAME", with: "a"), "network": "\(account.replacing("NAME", with: "b"))\n---\n\(agent)"]
        var cluster = Self.spec([Self.webhook], manifests: manifests)
        cluster.spec.network.provider = .other
        try await Self.made.copy { harness in
            let content = try DesiredContent(desired: cluster, state: try await harness.state(), secretsVersion: nil)
            #expect(content.addons.filter { $0.needs.contains(Self.webhook) }.map(\.name) == ["shop"])
        }
    }

    @Test func otherManifestsOnTheHostNetworkWaitForTheWebhook() async throws {
        func agent(_ name: String, mounting path: String, kind: String = "DaemonSet") -> String {
            let pod = "{hostNetwork: true, volumes: [{name: host, hostPath: {path: \(path)}}]}"
            return "{apiVersion: v1, kind: ServiceAccount, metadata: {name: \(name), annotations: {\(Addon.roleAnnotation): x}}}\n---\n"
                + "{apiVersion: apps/v1, kind: \(kind), metadata: {name: \(name)}, spec: {template: {spec: \(pod)}}}"
        }
        let manifests = [
            "logs": agent("logs", mounting: "/var/log"), "network": agent("network", mounting: "/etc/cni/net.d"),
            "operator": agent("operator", mounting: "/run", kind: "Deployment"),
        ]
        var cluster = Self.spec([Self.webhook], manifests: manifests)
        cluster.spec.network.provider = .other
        try await Self.made.copy { harness in
            let content = try DesiredContent(desired: cluster, state: try await harness.state(), secretsVersion: nil)
            #expect(content.addons.filter { $0.needs.contains(Self.webhook) }.map(\.name) == ["logs"])
        }
    }

    @Test(arguments: AddonSpec.optionalNames) func manifestsMayHaveTheNameOfAnAddonThatIsNotListed(name: String) {
        let manifests = [name: "{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: alb}}"]
        func problems(_ addons: [String]?) -> [String] {
            var cluster = Self.spec(addons ?? [], manifests: manifests)
            if addons == nil { cluster.spec.addons = nil }
            return SpecValidation.diagnostics(for: cluster).map(\.message).filter { $0.contains(name) || $0.contains("add-on") }
        }
        #expect(problems(nil) == [] && Addon.keepsData(name))
        #expect(problems([name]).contains("'\(name)' is also the name of an add-on in the spec"))
    }

    @Test func webhookNeedsAnIssuer() {
        var cluster = Self.spec([Self.webhook])
        cluster.spec.cloud.aws?.issuerURL = nil
        #expect(SpecValidation.diagnostics(for: cluster).contains { $0.message.hasSuffix("needs an issuer whose tokens AWS accepts") })
    }
}
