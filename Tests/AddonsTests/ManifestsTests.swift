import ClusterModel
import TestSupport
import Testing

@testable import Addons

/// Tests user-supplied manifests.
@Suite struct ManifestsTests {
    private func objects(_ text: String) throws -> [JSONValue] {
        let input = AddonInput(
            version: KubernetesVersion(major: 1, minor: 36, patch: 3), network: Fixtures.cluster().spec.network, workers: 1,
            resolvesOutside: false)
        return try Addon(ManifestSpec(name: "shop", content: text)).objects(input)
    }

    private func object(_ kind: String, _ name: String = "a", _ more: String = "") -> String {
        "{apiVersion: v1, kind: \(kind), metadata: {name: \(name)}\(more)}\n"
    }

    private func problem(_ text: String) -> Manifests.Problem? {
        var owners: [AddonRecord.Reference: String] = [:]
        return Manifests.problems(text, of: "shop", owners: &owners).first
    }

    @Test func objectDefinedTwiceIsRejected() {
        var owners: [AddonRecord.Reference: String] = [:]
        func messages(_ text: String, of name: String) -> [String] {
            Manifests.problems(text, of: name, owners: &owners).map(\.message)
        }
        #expect(messages(object("Namespace"), of: "shop") == [])
        #expect(messages(object("Namespace", "b"), of: "bank") == [])
        #expect(messages(object("Namespace"), of: "bank") == ["Namespace a is also defined in shop"])
        // An object without a namespace is in `default`.
        #expect(messages("{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}", of: "shop") == [])
        let other = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a, namespace: default}}"
        #expect(messages(other, of: "bank") == ["ConfigMap default/a is also defined in shop"])
        let pods = object("Pod") + "---\n" + object("Pod", "a", ", spec: {}")
        #expect(messages(other + "\n---\n" + pods, of: "bank").last == "Pod a is defined twice")
    }

    /// Duplicates are common in a folder whose files each start with the Namespace object.
    @Test func identicalDuplicateCountsOnce() throws {
        let text = [object("Namespace"), object("ConfigMap"), object("Namespace"), object("Service")].joined(separator: "---\n")
        #expect(problem(text) == nil)
        #expect(try objects(text).compactMap { $0["kind"]?.text } == ["Namespace", "ConfigMap", "Service"])
    }

    /// A cluster that already has both keeps working and gets a warning.
    @Test func overlapWithAddonIsWarning() throws {
        var spec = Fixtures.cluster().spec
        spec.addons = [AddonSpec(name: "metrics")]
        let text =
            "{apiVersion: apps/v1, kind: Deployment, metadata: {name: metrics-server, namespace: kube-system}}\n---\n"
            + "{apiVersion: v1, kind: Service, metadata: {name: metrics-server, namespace: kube-system}}"
        var owners = Manifests.owners(in: spec)
        let problems = Manifests.problems(text, of: "shop", owners: &owners)
        #expect(problems.map(\.message) == ["Deployment kube-system/metrics-server is also defined in the add-on metrics"])
        #expect(problems.first?.isWarning == true)
        spec.addons = []
        #expect(Manifests.owners(in: spec).isEmpty)
    }

    /// Manifests that only configure an add-on don't replace it.
    @Test(arguments: [("{apiVersion: apps/v1, kind: DaemonSet", true), ("{apiVersion: v1, kind: ServiceAccount", false)])
    func manifestWithAddonsPodsReplacesIt(_ kind: String, _ isReplaced: Bool) {
        var spec = Fixtures.cluster().spec
        let text = "\(kind), metadata: {name: kube-network-policies, namespace: kube-system}}"
        spec.manifests = [ManifestSpec(name: "policies", content: text)]
        #expect(Manifests.replacedAddons(in: spec) == (isReplaced ? ["network-policy-enforcer"] : []))
    }

    @Test func inputThatKubectlAcceptsIsAccepted() throws {
        let text = """
            # what an editor and a chart leave behind
            ---
            ---
            \(object("Deployment", "web", ", spec: {mode: 0644, on: yes, size: 0.5, at: 2001-01-01, text: \"1\"}"))
            ---
            {apiVersion: v1, kind: List, items: [\(object("Namespace")), \(object("ConfigMap"))]}
            ...
            """
        #expect(problem(text) == nil)
        let objects = try objects(text)
        #expect(objects.compactMap { $0["kind"]?.text } == ["Namespace", "ConfigMap", "Deployment"])
        #expect(objects.last?["spec"] == ["mode": 420, "true": true, "size": .double(0.5), "at": "2001-01-01", "text": "1"])
    }

    @Test func onlyInstallHooksOfChartAreApplied() throws {
        let hooks = ["pre-install,pre-upgrade", "post-install", "pre-delete", "test", "post-rollback, test"]
        let text = hooks.enumerated().map { index, hook in
            "{apiVersion: batch/v1, kind: Job, metadata: {name: job-\(index), annotations: {helm.sh/hook: \"\(hook)\"}}}"
        }.joined(separator: "\n---\n")
        #expect(try objects(text).map { $0["metadata"]?["name"] } == ["job-0", "job-1"])
    }

    @Test func customResourceWaitsForItsDefinition() throws {
        let definition =
            "{apiVersion: v1, kind: CustomResourceDefinition, metadata: {name: a}, spec: {group: x.example, names: {kind: Issuer}}}"
        let sets = [
            ("issuers", "{apiVersion: x.example/v1, kind: Issuer, metadata: {name: a, namespace: shop}}"), ("manager", definition),
            ("shop", "\(object("Namespace", "shop"))---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: a, namespace: shop}}"),
            ("other", "{apiVersion: y.example/v1, kind: Issuer, metadata: {name: a}}"),
        ]
        let needs = AddonOrder.needs(of: try sets.map { ($0.0, try Manifests.documents(yaml: $0.1)) })
        #expect(needs == ["issuers": ["manager"], "manager": [], "shop": [], "other": []])
    }

    @Test func userLabelsAreKept() throws {
        let text = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a, labels: {app.kubernetes.io/managed-by: Helm, tier: db}}}"
        #expect(
            try objects(text).first?["metadata"]?["labels"] == [
                "app.kubernetes.io/managed-by": "Helm", "tier": "db", "slipway.dev/addon": "shop",
            ])
    }

    /// These fields come from `kubectl get -o yaml` and from templates with an unset value.
    @Test(arguments: ["uid: 3f1c-77", "resourceVersion: \"4711\"", "managedFields: [{manager: kubectl}]", "namespace: \"\""])
    func fieldsThatKubectlIgnoresAreDropped(_ more: String) throws {
        #expect(try objects(object("ConfigMap", "a, \(more)")) == objects(object("ConfigMap")))
    }

    @Test func definitionsComeFirstAndWebhooksLast() throws {
        let kinds = ["ValidatingWebhookConfiguration", "Certificate", "Deployment", "Namespace", "CustomResourceDefinition"]
        let text = kinds.map { object($0) }.joined(separator: "---\n")
        #expect(
            try objects(text).compactMap { $0["kind"]?.text } == [
                "Namespace", "CustomResourceDefinition", "Certificate", "Deployment", "ValidatingWebhookConfiguration",
            ])
    }

    @Test(arguments: [
        ("", "the manifest contains no objects"), ("# nothing\n---\n", "the manifest contains no objects"),
        ("a: b: c", "not YAML: mapping values are not allowed in this context"),
        ("{apiVersion: v1, metadata: {name: a}}", "object 1 has no kind"), ("just text", "object 1 has no apiVersion"),
        ("{apiVersion: apps/v1/, kind: Deployment, metadata: {name: a}}", "object 1: 'apps/v1/' is not a valid apiVersion"),
        ("{apiVersion: v1, kind: Pod, metadata: {name: web-feature/a}}", "object 1: 'web-feature/a' is not a valid metadata.name"),
        ("{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: \"%NS%\"}}", "object 1: '%NS%' is not a valid metadata.namespace"),
        ("{apiVersion: v1, kind: Pod, metadata: {generateName: a}}", "object 1 has no metadata.name"),
        (
            "{apiVersion: v1, kind: Secret, metadata: {name: door, namespace: shop}, data: {a: aHVudGVyMg==}}",
            "Secret shop/door contains secret data, which does not belong in a spec"
        ),
    ])
    func invalidManifestIsRejected(_ text: String, _ message: String) {
        #expect(problem(text)?.message == message)
    }

    @Test(arguments: [
        ("ConfigMap", "{name: a, labels: {version: 1.20}}", "metadata.labels.version"),
        ("Pod", "{name: a, annotations: {on: yes}}", "metadata.annotations.true"),
        ("ConfigMap", "{name: a}, data: {port: 80}", "data.port"), ("Pod", "{name: a, namespace: 2024}", "metadata.namespace"),
    ])
    func unquotedNonStringValueIsWarning(_ kind: String, _ rest: String, _ path: String) {
        let found = problem("{apiVersion: v1, kind: \(kind), metadata: \(rest)}")
        #expect(found?.message.contains(": \(path) is not a string") == true && found?.isWarning == true, "\(String(describing: found))")
        #expect(problem("{apiVersion: v1, kind: ConfigMap, metadata: {name: a, labels: {commit: 12e4567, none: }}}") == nil)
    }

    /// The cluster fills in a service account's token.
    @Test func secretWithoutDataIsAllowed() {
        #expect(problem(object("Secret", "token", ", type: kubernetes.io/service-account-token")) == nil)
    }

    @Test func specDecidesWhichAddonsAreRemoved() {
        var spec = Fixtures.cluster().spec
        spec.addons = nil
        #expect(!spec.refuses(addon: "dns") && spec.refuses(addon: "shop"), "an old spec has no list of add-ons")
        spec.manifests = [ManifestSpec(name: "shop", content: object("Namespace"))]
        spec.addons = []
        #expect(spec.refuses(addon: "dns") && !spec.refuses(addon: "shop"))
        #expect(spec.wantedAddons.map(\.name) == ["shop"])
    }

    @Test func listItemProblemReportsItsOwnLine() {
        let list =
            "apiVersion: v1\nkind: List\nitems:\n- {apiVersion: v1, kind: Secret, metadata: {name: a}}\n- {apiVersion: v1, kind: Secret}\n"
        var owners: [AddonRecord.Reference: String] = [:]
        #expect(Manifests.problems(list, of: "shop", owners: &owners).map(\.line) == [5])
    }
}
