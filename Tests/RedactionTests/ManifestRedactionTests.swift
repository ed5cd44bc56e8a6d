import Addons
import ClusterModel
import Redaction
import Testing

@Suite struct ManifestRedactionTests {
    private func redact(_ content: String) throws -> (content: String, redactor: Redactor) {
        var redactor = try Redactor()
        let manifests = try redactor.removeSecrets(from: [ManifestSpec(name: "shop", content: content)], publicNames: ["production-a-1"])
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

    @Test func keepsEverythingElse() throws {
        let manifest = """
            kind: Secret
            metadata: {name: db}
            stringData: {user: «admin», cluster: «production», password: «pw12», port: «5432»}
            ---
            kind: Pod
            spec:
              automountServiceAccountToken: false
              env: [{name: DB_PASSWORD, value: «other»}, {name: MODE, value: "on"}, {name: PORT, value: "80"}]
              volumes: [{secret: {secretName: db}}]
            """
        let (content, redactor) = try redact(manifest.filter { $0 != "«" && $0 != "»" })
        #expect(try JSONValue.documents(yaml: content) == JSONValue.documents(yaml: manifest.replacing(/«.*?»/, with: "'[redacted]'")))
        #expect(redactor.redact("admin on production-a-1:5432 sent pw12") == "admin on production-a-1:5432 sent [redacted]")
    }

    @Test func leavesOutAManifestThatCannotBeParsed() throws {
        let (content, _) = try redact("kind: Secret\nstringData: {dsn: plum-pudding")
        #expect(content.hasPrefix("# Left out") && !content.contains("plum"))
    }
}
