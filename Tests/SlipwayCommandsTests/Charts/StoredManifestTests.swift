import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

/// Entries without a chart that are stored with the secrets.
@Suite struct StoredManifestTests {
    private static let password = "planted-c04e61b7a9f3d285"
    private static let secret = "{apiVersion: v1, kind: Secret, metadata: {name: shop}, stringData: {password: \(password)}}"
    private static let plain = "{apiVersion: v1, kind: ConfigMap, metadata: {name: plain}}"

    @Test func secretSurvivesALostStoreAndAMove() async throws {
        try await Shell.with { shell in
            let entries = "{name: shop, namespace: store, content: '\(Self.secret)'}, {name: plain, content: '\(Self.plain)'}"
            let spec = try shell.chartSpec(entries)
            try await shell.transcript(["rehearse", "cluster"] + spec)
            try await shell.transcript(["create", "cluster"] + spec)
            #expect(try await shell.transcript(["update", "cluster", "demo", "--yes"], code: 65).contains("storedVersion"))
            try await shell.transcript(["create", "cluster", "--yes"] + spec)
            let stored = try await shell.transcript(["get", "spec", "demo"])
            #expect(stored.contains("kind: ConfigMap") && !stored.contains("kind: Secret"))

            try shell.remove("state/demo/secrets.enc")
            try await shell.transcript(["update", "cluster", "demo", "--recover", "--yes"])
            let other = "\(shell.folder)/other"
            try await shell.transcript(["state", "move", "demo", "--to", other])
            shell.simulator.network(try shell.uid) { $0.objects["Secret/store/shop"] = nil }
            try await shell.transcript(["update", "cluster", "demo", "--state", other, "--yes"])
            #expect(shell.secretData() == ["password": Self.password])
        }
    }

    /// The manual tells users to treat a difference that they don't recognize as a sign of a compromised control plane.
    @Test(arguments: [false, true]) func recoveryShowsOnlyRealDifferencesFromTheFile(isEdited: Bool) async throws {
        try await Shell.with { shell in
            func spec(_ password: String) throws -> [String] {
                let entry = "{name: shop, namespace: store, content: '\(Self.secret.replacing(Self.password, with: password))'}"
                return try shell.chartSpec(entry, more: ", nodeDefaults: {files: [{path: /etc/token, content: \(password), secret: true}]}")
            }
            try await shell.transcript(["apply", "--yes"] + spec(Self.password))
            try shell.remove("state/demo/state.json")

            let printed = try await shell.transcript(["apply", "--recover"] + spec(isEdited ? "another-password" : Self.password))
            #expect(printed.contains("rebuilt the state"))
            for text in ["the recovered spec differs", "secretVersion", "storedVersion"] {
                #expect(printed.contains(text) == isEdited, "\(printed)")
            }
        }
    }

    @Test func clusterNameStaysReadableIfASecretRepeatsIt() async throws {
        try await Shell.with { shell in
            let entry = "{name: shop, namespace: store, content: '\(Self.secret.replacing(Self.password, with: "demo"))'}"
            try await shell.transcript(["apply", "--yes"] + shell.chartSpec(entry))
            try shell.remove("state/demo/state.json")

            let printed = try await shell.transcript(["update", "cluster", "demo", "--recover"])
            #expect(printed.contains("rebuilt the state of cluster demo:"), "\(printed)")
        }
    }

    /// Older releases, and the digests in existing clusters, depend on this.
    @Test func otherEntriesKeepTheirStoredForm() async throws {
        try await Shell.with { shell in
            let spec = try shell.chartSpec("{name: plain, content: '\(Self.plain)'}")
            let json = await shell.run(["create", "cluster", "--dry-run", "-o", "json"] + spec).output
            let entries = try JSONDecoder().decode(JSONValue.self, from: Data(json.utf8))["spec"]?["manifests"]
            let expected: JSONValue = [["name": "plain", "content": .string(Self.plain)]]
            #expect(entries == expected)
        }
    }

    @Test func filesOutsideTheFolderGetAWarningUnlessTheyAreStored() async throws {
        try await Shell.with { shell in
            try FileManager.default.createDirectory(atPath: "\(shell.folder)/inner", withIntermediateDirectories: false)
            for (text, code) in [(Self.plain, Int32(0)), (Self.secret, 65)] {
                _ = try shell.write(text, to: "objects.yaml")
                let spec = try shell.write(UsageTests.spec + "  manifests: [{name: m, files: [../objects.yaml]}]\n", to: "inner/demo.yaml")
                #expect(try await shell.transcript(["validate", "spec", spec], code: code).contains("outside the spec's folder"))
            }
        }
    }

    @Test(arguments: [
        ("chart: ../shop", "outside the spec's folder"), ("chart: shop, valuesFiles: [/etc/hostname]", "outside the spec's folder"),
        ("chart: linked", "outside the spec's folder"), ("chart: shop, files: [a.yaml]", "also has a chart"),
        ("chart: shop, repository: 'http://127.0.0.1:9', version: '^1.2'", "exact version"),
        ("chart: 'oci://127.0.0.1:9/shop'", "exact version"), ("chart: 'http://127.0.0.1:9/shop.tgz'", "needs a digest"),
        ("chart: shop, repository: 'http://me:PASSWORD@127.0.0.1:9', version: 1.2.3", "stored unencrypted"),
        ("chart: shop, values: {a: $(slipway.nothing)}", "unknown placeholder"), ("content: a, values: {a: PASSWORD}", "with a chart"),
        ("chart: shop, values: {a: PASSWORD}, namespace: A", "not a namespace"), ("chart: shop", "helm.sh/docs/intro/install"),
        ("chart: shop, values: 'pw: PASSWORD'", "without quotes"), ("chart: bitnami/nginx, version: 1.2.3", "write chart: nginx"),
    ]) func badEntryIsExplained(_ fields: String, _ words: String) async throws {
        try await Shell.with { shell in
            let shell = try shell.withChart().withoutPrograms
            try FileManager.default.createDirectory(atPath: "\(shell.folder)/linked", withIntermediateDirectories: false)
            try FileManager.default.createSymbolicLink(atPath: "\(shell.folder)/linked/Chart.yaml", withDestinationPath: #filePath)
            let spec = try shell.chartSpec("{name: shop, \(fields.replacing("PASSWORD", with: Self.password))}")
            let text = try await shell.transcript(["validate", "spec"] + spec, code: 65)
            #expect(text.contains(words) && !text.contains(Self.password), "\(text)")
        }
    }
}
