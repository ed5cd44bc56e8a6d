import ClusterModel
import SpecFormat
import Testing

/// A malformed Secret is refused before it is stored or sent, because the API server would log it.
@Suite struct MalformedSecretTests {
    private func decode(_ rest: String) -> Result<ValidatedSpec, SpecDiagnostics> {
        let secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: door, namespace: shop}\n\(rest)".replacing("\n", with: "\n        ")
        let spec = """
            apiVersion: slipway.dev/v1alpha1
            kind: Cluster
            metadata: {name: demo}
            spec:
              cloud: {provider: local}
              controlPlane: {zones: [a], instanceType: local.small}
              manifests:
                - name: shop
                  content: |
                    \(secret)

            """
        return SpecDecoder.decode([SpecInput(name: "spec.yaml", bytes: Array(spec.utf8))], files: { _, _, _ in [] })
    }

    @Test(arguments: [
        ("stringData:\nPLANTED: PLANTED", "a field that"), ("stringdata: {p: PLANTED}", "a field that"),
        ("spec: {stringData: {p: PLANTED}}", "a field that"), ("stringData: PLANTED", "no mapping"),
        ("stringData: [PLANTED]", "no mapping"), ("stringData: {p: {word: PLANTED}}", "no string in stringData.p"),
        ("stringData: {p: 91827364}", "no string"), ("data: {p: PLANTED!}", "no Base64 in data.p"),
        ("stringData: {p: a,PLANTED!x}", "invalid key"), ("stringData: {p=PLANTED: ''}", "invalid key"),
        ("stringData: {p: !!int PLANTED}", "not a valid"), ("stringData:\n  p: !PLANTED", "a tag or an anchor"),
        ("stringData:\n  p: &PLANTED", "a tag or an anchor"), ("stringData:\n  p: !PLANTED rest", "a tag or an anchor"),
    ])
    func isRefusedWithoutBeingQuoted(_ rest: String, _ reason: String) throws {
        let text = try #require(throws: SpecDiagnostics.self) { try decode(rest).get() }.render()
        #expect(text.contains(reason) && !text.contains("PLANTED") && !text.contains("91827364"), "\(text)")
    }

    @Test(arguments: ["data:\n  p: |\n    aHVu\n    dGVy", "data: {p: '', q: null}\ntype: Opaque", "stringData:\nimmutable: true"])
    func unusualButValidSecretIsAccepted(_ rest: String) throws { _ = try decode(rest).get() }
}
