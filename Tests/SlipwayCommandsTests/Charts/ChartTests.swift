import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

/// Installs, changes and removes charts, with the real helm.
@Suite(.enabled(if: ShopChart.hasHelm, "no helm on PATH: run this with make test")) struct ChartTests {
    private static let token = "planted-7f3a9c1e5b2d8046-token"
    private let create = ["create", "cluster", "--yes"]
    private let update = ["update", "cluster", "demo"]

    private func shop(_ values: String = "", fields: String = "") -> String {
        "{name: shop, namespace: store, chart: shop, valuesFiles: [token.yaml], values: {\(values)}\(fields)}"
    }

    private func prepared(_ shell: Shell) throws -> Shell {
        _ = try shell.write("{token: \(Self.token), greeting: from a file, replicas: 5}", to: "token.yaml")
        return try shell.withChart()
    }

    private func authority(_ shell: Shell) -> JSONValue? {
        shell.clusterObject("ValidatingWebhookConfiguration/shop")?["webhooks"]?.elements.first?["clientConfig"]?["caBundle"]
    }

    private func checksum(_ shell: Shell) -> JSONValue? { shell.clusterObject("Deployment/store/web")?["spec"]?["template"] }

    private func fact(_ name: String, _ shell: Shell) -> String? {
        shell.clusterObject("Service/kube-system/facts")?["metadata"]?["annotations"]?[name]?.text
    }

    @Test func chartIsInstalledChangedAndRemoved() async throws {
        try await Shell.with { shell in
            let shell = try prepared(shell)
            let monitors = """
                {name: watch, content: "{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, \
                metadata: {name: monitors.watch.example.com}, \
                spec: {group: watch.example.com, names: {kind: Monitor}, versions: [{name: v1}]}}"}
                """
            let api = "api: '$(slipway.apiHost):$(slipway.apiPort)'"
            var spec = try shell.chartSpec("\(shop("replicas: 2, \(api)")), \(monitors)")
            var all = try await shell.transcript(create + spec)
            for words in [
                "Deployment store/web", "hooks before the installation: Job store/migrate", "CRDs are applied first", "Pod check",
            ] {
                #expect(all.contains(words), "\(words)")
            }
            let (first, firstAuthority, firstChecksum) = (shell.secretData(), authority(shell), checksum(shell))
            let password = try #require(first["password"])
            #expect(first["token"] == Self.token && firstAuthority != nil)
            #expect(shell.clusterObject("Deployment/store/web")?["spec"]?["replicas"] == 2)
            #expect(shell.clusterObject("Pod/store/check") == nil)
            let definition = shell.clusterObject("CustomResourceDefinition/carts.shop.example.com")
            #expect(definition?["spec"]?["versions"]?.elements.first?["schema"] != nil)
            let address = try #require(shell.simulator.with { $0.networks.values.first?.record.apiAddress })
            #expect(fact("greeting", shell) == "from a file" && fact("monitors", shell) == "true")
            #expect(fact("api", shell) == "\(address):6443")
            #expect(fact("jobs", shell) == "true" && fact("cronJobs", shell) == "false", "1.20 has only a beta version of CronJob")

            // An unchanged chart isn't rendered again, and the printed spec is a spec without changes.
            let bare = shell.withoutPrograms
            try await bare.transcript(update + spec + ["--detailed-exit-code"])
            let stored = await bare.run("get", "spec", "demo").output
            #expect(try await bare.transcript(["replace", "-f", shell.write(stored, to: "stored.yaml")]).contains("no changes"))
            for change in ["manifests.shop.namespace=other", "manifests.shop.values.replicas=9"] {
                #expect(try await bare.transcript(["set", "cluster", "demo", change], code: 65).contains("already rendered"))
            }

            spec = try shell.chartSpec("\(shop("replicas: 3, \(api)")), \(monitors)")
            let plan = "\(shell.folder)/demo.plan"
            let shown = try await shell.transcript(["plan", "cluster", "--out", plan] + spec)
            #expect(shown.contains("Deployment store/web: .spec.replicas ") && !shown.contains("Secret store/shop"), "\(shown)")
            all += try await bare.transcript(["apply", plan, "--yes"])
            #expect(shell.clusterObject("Deployment/store/web")?["spec"]?["replicas"] == 3)
            #expect(shell.secretData() == first && authority(shell) == firstAuthority && checksum(shell) == firstChecksum)

            // The certificate no longer fits its Service, so only a new one will do.
            let moved = "host: other, service: renamed"
            let refusal = try await shell.transcript(update + shell.chartSpec(shop(moved)), code: 77)
            #expect(refusal.contains("Secret store/shop .data.tls.crt") && refusal.contains("certificatesRevision"), "\(refusal)")
            all += try await shell.transcript(update + ["--yes"] + shell.chartSpec(shop(moved, fields: ", certificatesRevision: 1")))
            let second = shell.secretData()
            #expect(second["password"] == password && second["url"] == "postgres://shop:\(password)@other/shop")
            #expect(second["tls.crt"] != first["tls.crt"] && authority(shell) != firstAuthority && checksum(shell) != firstChecksum)
            #expect(try await shell.storedRenderings() == 1)

            _ = try await shell.report()
            let forms = [password, Self.token].flatMap { SecretEncodings.of(Array($0.utf8)) }
            var texts = ["the output": Data((all + stored + shown + refusal).utf8)]
            for path in try FileManager.default.subpathsOfDirectory(atPath: shell.folder) where path != "token.yaml" {
                texts[path] = FileManager.default.contents(atPath: "\(shell.folder)/\(path)")
            }
            for (place, data) in texts { #expect(!forms.contains { data.range(of: $0) != nil }, "a secret is in \(place)") }

            let none = try shell.chartSpec("")
            let preview = try await bare.transcript(update + none + ["--delete-manifest-data"])
            #expect(preview.contains("with its data: ") && preview.contains("PersistentVolumeClaim store/data"), "\(preview)")
            #expect(try await bare.transcript(update + none + ["--yes"]).contains("unless you pass --delete-manifest-data"))
            #expect(shell.clusterObject("Deployment/store/web") == nil && shell.secretData().isEmpty)
            for key in ["PersistentVolumeClaim/store/data", "CustomResourceDefinition/carts.shop.example.com", "Namespace/store"] {
                #expect(shell.clusterObject(key) != nil, "\(key)")
            }
            #expect(try await shell.storedRenderings() == 0)
        }
    }

    @Test func generatedDataSurvivesAnInterruptionAndAnUpgrade() async throws {
        let versions = SupportedVersions.tested.suffix(2).map(\.version)
        try await Shell.with(simulator: Simulator(versions: versions)) { shell in
            let shell = try prepared(shell)
            let old = try shell.chartSpec(shop(), more: ", kubernetesVersion: \(versions[0])")
            // The Secret is applied by then, but the webhook with its CA isn't.
            await shell.runFailing(at: "apply Deployment/web", "create", "cluster", "--yes", old[0], old[1])
            let first = shell.secretData()
            try #require(first["password"] != nil && authority(shell) == nil)
            try await shell.withoutPrograms.transcript(create + old)
            let firstAuthority = try #require(authority(shell))

            try await shell.withoutPrograms.transcript(["upgrade", "cluster", "demo", "--yes"])
            try await shell.transcript(update + ["--yes"] + shell.chartSpec(shop()))
            #expect(fact("release", shell) == versions[1].tag)
            #expect(shell.secretData() == first && authority(shell) == firstAuthority)

            try await shell.transcript(update + ["--yes"] + shell.chartSpec(shop(fields: ", secretsRevision: 1")))
            #expect(shell.secretData()["password"] != first["password"] && authority(shell) != firstAuthority)

            try await shell.transcript(update + ["--yes", "--delete-manifest-data"] + shell.chartSpec(""))
            #expect(shell.clusterObject("PersistentVolumeClaim/store/data") == nil)
            #expect(shell.clusterObject("CustomResourceDefinition/carts.shop.example.com") == nil)
        }
    }

    @Test func renamedEntryKeepsItsPasswordsAndMistakesAreExplained() async throws {
        var files = ShopChart.files.filter { $0.key == "Chart.yaml" }
        files["templates/all.yaml"] = """
            {{- $password := randAlphaNum 24 }}
            apiVersion: v1
            kind: Secret
            metadata: {name: shop}
            stringData:
              password: {{ $password | quote }}
              digest: {{ print .Values.user $password | sha256sum | quote }}
              note: {{ .Values.note | default "none" }}
            """
        try await Shell.with { shell in
            let shell = try shell.withChart(files)
            func spec(_ fields: String) throws -> [String] { try shell.chartSpec("{namespace: store, chart: shop, \(fields)}") }
            try await shell.transcript(create + spec("name: shop"))
            let first = shell.secretData()
            let warned = try await shell.transcript(update + spec("name: shop, values: {user: other}"))
            #expect(warned.contains("Secret store/shop .data.digest"), "\(warned)")
            let failed = try await shell.transcript(update + spec("name: shop, values: {note: '*planted'}"), code: 65)
            #expect(failed.contains("unknown anchor") && !failed.contains("planted"), "\(failed)")
            try await shell.transcript(update + ["--yes"] + spec("name: renamed, release: shop"))
            #expect(first["password"] != nil && shell.secretData() == first)
        }
    }

    @Test func largeChartSurvivesARestore() async throws {
        // Helm accepts no file above 5 MiB.
        var files = ShopChart.files.filter { $0.key == "Chart.yaml" }
        for name in ["large", "larger"] {
            files["crds/\(name).yaml"] = """
                apiVersion: apiextensions.k8s.io/v1
                kind: CustomResourceDefinition
                metadata: {name: \(name).example.com}
                spec: {versions: [{name: v1, schema: {description: \(String(repeating: "x", count: 3 << 20))}}]}
                """
        }
        try await Shell.with { shell in
            let shell = try shell.withChart(files)
            try await shell.transcript(create + shell.chartSpec("{name: shop, chart: shop}"))
            let state = try await shell.transcript(["state", "pull", "demo"])
            #expect(state.utf8.count < 20_000)

            // The backup has to keep the objects although the cluster has dropped them.
            let bare = shell.withoutPrograms
            try await bare.transcript(["backup", "cluster", "demo"])
            try await bare.transcript(update + ["--yes", "--delete-manifest-data"] + shell.chartSpec(""))
            try await bare.transcript(["delete", "cluster", "demo", "--yes"])
            try await bare.transcript(["restore", "cluster", "demo", "--yes"])
            #expect(try await shell.storedRenderings() == 1)
            let versions = shell.clusterObject("CustomResourceDefinition/large.example.com")?["spec"]?["versions"]
            let size = versions?.elements.first?["schema"]?["description"]?.text?.utf8.count
            #expect(size == 3 << 20)
        }
    }
}
