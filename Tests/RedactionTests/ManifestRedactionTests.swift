import Addons
import ClusterModel
import Redaction
import TestSupport
import Testing

@Suite struct ManifestRedactionTests {
    private func redact(_ content: String) throws -> (content: String, redactor: Redactor) {
        var redactor = try Redactor()
        redactor.addPublicNames(["production-a-1"])
        let manifests = try redactor.keepSafeFields(of: [ManifestSpec(name: "shop", content: content)])
        return (try #require(manifests.first).content, redactor)
    }

    @Test(arguments: [
        "kind: Secret\nstringData: {dsn: plum-pudding}",
        "kind: Secret\ndata:\n  dsn: cGx1bS1wdWRkaW5n",
        "stringData:\n  dsn: |\n    plum-pudding\nkind: 'Secret'  # was plum-pudding",
        #"{"kind": "Secret", "stringData": {"dsn": "plum-pudding"}}"#,
        "kind: List\nitems: [{kind: Secret, stringData: {dsn: plum-pudding}}]",
        "kind: SecretList\nitems: [{stringData: {dsn: plum-pudding}}]",
        "kind: Secret\nmetadata: {annotations: {copy: &a plum-pudding}}\nstringData: {dsn: *a}",
        "kind: ConfigMap\ndata: {copy: plum-pudding}\n---\nkind: Secret\nstringData: {dsn: plum-pudding}",
        #"{kind: ConfigMap, data: {inner: '{"kind":"Secret","data":{"dsn":"cGx1bS1wdWRkaW5n"}}'}}"#,
    ])
    func removesASecretFromManifestsAndLogs(_ manifest: String) throws {
        let (content, redactor) = try redact(manifest)
        #expect(!content.contains("plum") && !content.contains("cGx1") && content.contains(Redactor.marker), "\(content)")
        #expect(redactor.redact("saw plum-pudding and cGx1bS1wdWRkaW5n") == "saw [redacted] and [redacted]")
    }

    @Test func keepsOnlySafeFields() throws {
        let manifest = """
            kind: Secret
            metadata: {name: db}
            stringData: {user: «admin», cluster: «production», password: «pw12», port: «5432»}
            ---
            kind: Pod
            spec:
              automountServiceAccountToken: false
              containers:
                - image: registry.example/storefront:1
                  args: «[--verbose]»
                  env: [{name: DB_PASSWORD, value: «other»}, {name: APP, value: «"storefront:1"»}, {name: HOST, value: «localhost»}]
                  ports: [{containerPort: 80}]
              volumes: [{secret: {secretName: db}}]
            ---
            apiVersion: example.com/v1
            kind: Pod
            metadata: {name: custom, labels: {app: shop, team: «sales»}, annotations: {note: «hello»}}
            spec: «{containers: [{image: other}]}»
            """
        let (content, redactor) = try redact(manifest.filter { $0 != "«" && $0 != "»" })
        #expect(try JSONValue.documents(yaml: content) == JSONValue.documents(yaml: manifest.replacing(/«.*?»/, with: "'[redacted]'")))
        #expect(redactor.redact("admin on production-a-1:5432 sent pw12") == "admin on production-a-1:5432 sent [redacted]")
        #expect(redactor.redact("storefront:1 on localhost") == "storefront:1 on localhost")
    }

    /// Plants a value below a random path. The paths mix real fields with unknown ones, and end anywhere but in a name or a reference.
    @Test(arguments: 1...4) func leavesOutAValuePlantedAnywhere(seed: Int) throws {
        var random = SeededGenerator(seed: UInt64(seed))
        let kinds = [
            ("v1", "ConfigMap"), ("v1", "Pod"), ("v1", "Service"), ("v1", "List"), ("apps/v1", "Deployment"), ("batch/v1", "CronJob"),
            ("admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration"), ("example.com/v1", "Deployment"),
        ]
        let starts = [
            "", "data", "metadata.annotations", "metadata.labels", "items", "spec", "spec.containers.env", "webhooks.clientConfig",
            "spec.template.spec.containers", "spec.template.spec.containers.env", "spec.template.spec.containers.livenessProbe.httpGet",
            "spec.template.spec.volumes", "spec.jobTemplate.spec.template.spec.initContainers",
        ]
        let steps = ["spec", "name", "image", "metadata", "env", "ports", "config", "items"]
        let ends = ["value", "args", "command", "url", "httpHeaders", "harmless", "data"]
        var planted: [String] = []
        var documents: [String] = []
        for _ in 1...50 {
            let secret = random.chance(20) ? "\(random.next() >> 2 | 1 << 60)" : "v\(random.next())x"
            let middle = (0..<random.pick([0, 0, 1, 2])).map { _ in random.pick(steps) }
            let path = random.pick(starts).split(separator: ".").map(String.init) + middle + [random.pick(ends)]
            var text = secret
            for field in path.reversed() { text = random.chance(30) ? "{\(field): [\(text)]}" : "{\(field): \(text)}" }
            let (apiVersion, kind) = random.pick(kinds)
            documents.append("{apiVersion: \(apiVersion), kind: \(kind), \(text.dropFirst())")
            planted.append(secret)
        }
        let (content, redactor) = try redact(documents.joined(separator: "\n---\n"))
        #expect(try JSONValue.documents(yaml: content).count == documents.count)
        for (secret, document) in zip(planted, documents) {
            #expect(!content.contains(secret) && redactor.redact("saw \(secret)") == "saw [redacted]", "\(document)")
        }
    }

    @Test func leavesOutAManifestThatCannotBeParsed() throws {
        let (content, _) = try redact("kind: Secret\nstringData: {dsn: plum-pudding")
        #expect(content.hasPrefix("# Left out") && !content.contains("plum"))
    }
}
