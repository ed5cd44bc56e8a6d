import ClusterModel
import Testing

@Suite struct URLSecretTests {
    @Test(arguments: [
        ("reading https://me:pw@host/a.yaml: 404", "reading https://<secret>@host/a.yaml: 404"),
        ("postgres://me:p/w?x@db:5432/app", "postgres://<secret>@db:5432/app"), ("https://token@host", "https://<secret>@host"),
        ("get https://host/a?token=pw, then", "get https://host/a?<secret>, then"),
        (#"{"cause":"https://host/a?token=pw\n","b":1}"#, #"{"cause":"https://host/a?<secret>\n","b":1}"#),
    ])
    func loginsAndQueriesAreRemoved(_ text: String, _ expected: String) {
        #expect(text.withoutURLSecrets == expected && expected.withoutURLSecrets == expected)
    }

    @Test(arguments: ["oci://host:5000/chart@sha256:ab", "did you mean s3://bucket?", "root@host has no file:///state"])
    func otherTextStays(_ text: String) { #expect(text.withoutURLSecrets == text) }
}
