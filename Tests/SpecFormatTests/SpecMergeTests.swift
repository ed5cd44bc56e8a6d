import ClusterModel
import SpecFormat
import Testing

@Suite struct SpecMergeTests {
    private static let base = """
        apiVersion: slipway.dev/v1alpha1
        kind: Cluster
        metadata: {name: demo}
        spec:
          cloud: {provider: local}
          podSecurity: baseline
          pools:
            - name: web
              count: 2
              zones: [local-a, local-b]
              labels: {tier: web, team: shop}
              files: [{path: /etc/a, content: a, mode: "0600"}, {path: /etc/b, content: b}]
            - {name: batch, count: 1}

        """

    private func merged(_ later: String..., base: String = SpecMergeTests.base) -> Result<ValidatedSpec, SpecDiagnostics> {
        let inputs = ([base] + later).enumerated().map { SpecInput(name: "\($0.offset).yaml", bytes: Array($0.element.utf8)) }
        return SpecDecoder.decode(inputs, files: { path, _, input in [NamedText(name: path, text: Self.manifest("from-\(input)"))] })
    }

    private static func manifest(_ name: String) -> String { "{apiVersion: v1, kind: Namespace, metadata: {name: \(name)}}\n" }

    private func errors(_ result: Result<ValidatedSpec, SpecDiagnostics>) -> [String] {
        guard case .failure(let found) = result else { return [] }
        return found.errors.map { "\($0.file ?? ""):\($0.line ?? 0): \($0.message)" }
    }

    @Test func laterFilesWin() throws {
        let later = """
            metadata: {name: prod}
            spec:
              podSecurity: null
              pools:
                - {name: gpu, count: 1}
                - name: web
                  count: 3
                  zones: [local-b]
                  labels: {tier: front, team: ~}
                  files: [{path: /etc/a, content: new}, {path: /etc/b, $patch: delete}]
                - {name: batch, $patch: delete}
            """
        let cluster = try merged(later, "spec: {pools: [{name: web, count: 4}]}").get().cluster
        #expect(cluster.name == "prod" && cluster.spec.podSecurity == nil)
        try #require(cluster.spec.pools.map(\.name) == ["web", "gpu"])
        let web = cluster.spec.pools[0]
        #expect(web.count == 4 && web.zones == ["local-b"] && web.labels == ["tier": "front"])
        #expect(web.files == [FileSpec(path: "/etc/a", content: "new", mode: "0600")])
    }

    @Test func mergingAFileIntoItselfChangesNothing() throws {
        #expect(try merged(Self.base).get().cluster == merged().get().cluster)
    }

    @Test func anEmptyListClears() throws {
        #expect(try merged("spec: {pools: [{name: web, files: []}]}").get().cluster.spec.pools[0].files == [])
    }

    @Test func pathsBelongToTheFileThatNamesThem() throws {
        let first = "spec: {manifests: [{name: one, files: [a.yaml]}, {name: two, content: replaced}]}"
        let manifests = try merged(first, "spec: {manifests: [{name: two, files: [b.yaml]}]}").get().cluster.spec.manifests
        #expect(manifests?.map(\.content) == [Self.manifest("from-1"), Self.manifest("from-2")])
    }

    @Test func errorsNameTheirOwnFileAndLine() {
        let found = merged(
            "spec:\n  pools:\n    - name: web\n      cuont: 3\n", "\nspec: {deletionProtection: 1}",
            base: Self.base.replacing("count: 2", with: "count: two"))
        #expect(
            errors(found) == [
                "0.yaml:9: expected a whole number, found 'two'", "1.yaml:4: unknown key 'cuont'",
                "2.yaml:2: expected true or false, found '1'",
            ])
    }

    @Test(arguments: [
        ("spec:\n  pools:\n", "1.yaml:2: 'pools' has no value"),
        ("spec:\n  podSecurty: null\n", "1.yaml:2: unknown key 'podSecurty'"),
        ("spec:\n  pools: [{name: wbe, $patch: delete}]\n", "1.yaml:2: no earlier file has an item with this name"),
        ("spec:\n  pools: [{name: web, $patch: replace}]\n", "1.yaml:2: this value of $patch"),
        ("spec:\n  pools:\n    - name: web\n    - name: web\n", "1.yaml:4: "),
        ("spec:\n  podSecurity: baseline\n  podSecurity: restricted\n", "is given twice"),
        ("[spec]\n", "1.yaml:1: a spec is a mapping"),
    ]) func mistakesInALaterFileAreErrors(_ later: String, _ expected: String) {
        let found = errors(merged(later))
        #expect(found.contains { $0.hasPrefix("1.yaml:") && $0.contains(expected) }, "\(found)")
    }
}
