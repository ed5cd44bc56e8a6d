import ClusterModel
import Foundation
import TestSupport
import Testing

@testable import SlipwayCommands

/// What a pull request can make CI read. The repository is `repo`, and all else in the shell's folder is outside it.
@Suite(.enabled(if: ShopChart.hasHelm && ManifestFilesTests.hasKubectl, "no helm or kubectl on PATH: run this with make test"))
struct SpecBoundaryTests {
    /// What happens without `--strict-files`. With it, only `accepted` stays.
    enum Outcome: Sendable { case accepted, warned, refused }

    struct Case: Sendable, CustomTestStringConvertible {
        var testDescription: String
        var outcome: Outcome
        var entry: String
        /// By path from the spec's folder. A text that begins with `-> ` is a link.
        var files: [String: String] = [:]
    }

    private static func object(_ name: String) -> String { "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: \(name)\n" }
    private static let chart = "{apiVersion: v2, name: ch, version: 1.0.0}\n"

    private static let surroundings = [
        "repo/.git/config": "planted", "repo/shared/a.yaml": object("shared"), "repo/shared/kustomization.yaml": "resources: [a.yaml]\n",
        "outside/note.txt": "planted", "outside/values.yaml": "a: planted\n", "outside/base/a.yaml": object("planted"),
        "outside/base/kustomization.yaml": "resources: [a.yaml]\n", "outside/sub/Chart.yaml": chart.replacing("ch,", with: "sub,"),
        "outside/sub/templates/a.yaml": object("planted"),
        "outside/kubeconfig": "apiVersion: v1\nkind: Config\nusers: [{user: {token: planted}}]\n",
    ]

    private static func chart(linking path: String, to target: String) -> [String: String] {
        let template = object("ch") + "data: {note: {{ .Files.Get \"note.txt\" | quote }}}\n"
        return ["ch/Chart.yaml": chart, "ch/templates/own.yaml": template, "ch/\(path)": "-> \(target)"]
    }

    private static func kustomization(_ name: String, _ outcome: Outcome, _ text: String, _ more: [String: String] = [:]) -> Case {
        Case(testDescription: name, outcome: outcome, entry: "files: [k]", files: more.merging(["k/kustomization.yaml": text]) { $1 })
    }

    private static let cases: [Case] =
        ["files: [ch]", "chart: ch"].flatMap { entry in
            let objects: Outcome = entry == "chart: ch" ? .refused : .warned
            return [
                ("a file in the repository", Outcome.accepted, "note.txt", "ROOT/repo/shared/a.yaml"),
                ("a text", .refused, "note.txt", "ROOT/outside/note.txt"), ("Git's files", .refused, "note.txt", "ROOT/repo/.git/config"),
                ("a kubeconfig", .refused, "note.txt", "ROOT/outside/kubeconfig"), ("a folder", .refused, "all", "ROOT/outside"),
                ("objects", objects, "templates/a.yaml", "ROOT/outside/base/a.yaml"),
                ("a chart", objects, "charts/sub", "ROOT/outside/sub"),
            ].map { Case(testDescription: "\(entry) links to \($0)", outcome: $1, entry: entry, files: chart(linking: $2, to: $3)) }
        } + [
            Case(testDescription: "a file in the repository", outcome: .accepted, entry: "files: [../shared/a.yaml]"),
            Case(testDescription: "a file outside", outcome: .warned, entry: "files: [../../outside/base/a.yaml]"),
            Case(testDescription: "a chart outside", outcome: .warned, entry: "files: [../../outside/sub]"),
            Case(testDescription: "a kustomization outside", outcome: .warned, entry: "files: [../../outside/base]"),
            Case(testDescription: "a link", outcome: .warned, entry: "files: [m]", files: ["m/a.yaml": "-> ROOT/outside/base/a.yaml"]),
            Case(
                testDescription: "values outside", outcome: .refused, entry: "chart: ch, valuesFiles: [v.yaml]",
                files: ["ch/Chart.yaml": chart, "v.yaml": "-> ROOT/outside/values.yaml"]),
            Case(testDescription: "an option as a name", outcome: .refused, entry: "files: [--help]", files: ["--help/Chart.yaml": chart]),
            kustomization("a base in the repository", .accepted, "resources: [../../shared]\n"),
            kustomization("a base outside", .warned, "resources: [../../../outside/base]\n"),
            kustomization("a field in capitals", .warned, "Resources: [../../../outside/base]\n"),
            kustomization("a link to a base", .warned, "resources: [base]\n", ["k/base": "-> ROOT/outside/base"]),
            kustomization(
                "the base of a base", .warned, "resources: [b]\n", ["k/b/kustomization.yml": "bases: [../../../../outside/base]"]),
            kustomization("a generator's file", .refused, "configMapGenerator: [{name: a, files: [../../../outside/note.txt]}]\n"),
            kustomization("a resource's link", .refused, "resources: [a.yaml]\n", ["k/a.yaml": "-> ROOT/outside/base/a.yaml"]),
        ]

    /// Writes the files, and runs `body` with the spec's path.
    private func with(_ item: Case, _ body: (Shell, String) async throws -> Void) async throws {
        try await Shell.with { bare in
            var shell = bare
            shell.environment["PATH"] = ShopChart.path
            var files = Self.surroundings
            files["repo/demo/cluster.yaml"] = """
                apiVersion: slipway.dev/v1alpha1
                kind: Cluster
                metadata: {name: demo}
                spec: {cloud: {provider: local}, assets: {source: /mirror}, manifests: [{name: app, \(item.entry)}]}
                """
            for (path, text) in item.files { files["repo/demo/\(path)"] = text }
            for (path, text) in files {
                let file = "\(shell.folder)/\(path)"
                try FileManager.default.createDirectory(
                    atPath: (file as NSString).deletingLastPathComponent, withIntermediateDirectories: true)
                if text.hasPrefix("-> ") {
                    let target = text.dropFirst(3).replacing("ROOT", with: shell.folder)
                    try FileManager.default.createSymbolicLink(atPath: file, withDestinationPath: String(target))
                } else {
                    _ = try shell.write(text, to: path)
                }
            }
            try await body(shell, "\(shell.folder)/repo/demo/cluster.yaml")
        }
    }

    @Test(arguments: cases) func specStaysInItsRepository(_ item: Case) async throws {
        try await with(item) { shell, spec in
            let plan = ["plan", "cluster", "--create", "-f", spec, "--out", "\(shell.folder)/demo.plan"]
            let strict = await shell.run(plan + ["--strict-files"])
            #expect(strict.code == (item.outcome == .accepted ? 0 : 65), "\(strict.messages)")
            #expect(!(strict.output + strict.messages).contains("planted"))
            let run = await shell.run(plan)
            #expect(run.code == (item.outcome == .refused ? 65 : 0), "\(run.messages)")
            let isWarned = run.messages.contains(/warning:[^\n]*(\n [^\n]*)?(outside|leads\s+out)/)
            #expect(isWarned == (item.outcome == .warned), "\(run.messages)")
            let saved = (try? String(contentsOfFile: "\(shell.folder)/demo.plan", encoding: .utf8)) ?? ""
            #expect((run.output + run.messages + saved).contains("planted") == (item.outcome == .warned), "\(run)")
        }
    }

    /// Nothing listens at this port, so kustomize's error shows that it does try each of these.
    @Test(arguments: [
        "resources: ['URL']", "configMapGenerator: [{name: a, files: ['a=URL']}]", "configMapGenerator: [{name: a, envs: ['URL']}]",
        "patches: [{path: 'URL'}]", "patchesStrategicMerge: ['URL']", "replacements: [{path: 'URL'}]", "crds: ['URL']",
        "configurations: ['URL']", "openapi: {path: 'URL'}", "transformers: [plugin.yaml]", "transformers: ['PLUGIN']",
    ])
    func downloadIsReported(_ text: String) async throws {
        let plugin = "{apiVersion: builtin, kind: PatchTransformer, metadata: {name: a}, path: \"URL\"}"
        let files = ["k/kustomization.yaml": text.replacing("PLUGIN", with: plugin), "k/plugin.yaml": plugin]
            .mapValues { $0.replacing("URL", with: "http://127.0.0.1:9/a.yaml") }
        try await with(Case(testDescription: text, outcome: .warned, entry: "files: [k]", files: files)) { shell, spec in
            let tried = try await shell.transcript(["validate", "spec", "-f", spec], code: 65)
            #expect(tried.contains("without a digest") && tried.contains("connection refused"), "\(tried)")
            let strict = try await shell.transcript(["validate", "spec", "-f", spec, "--strict-files"], code: 65)
            #expect(strict.contains("--strict-files forbids") && !strict.contains("kubectl"), "\(strict)")
        }
    }

    @Test(arguments: [
        "literals: [password=planted, password=planted]", "literals: ['password: planted']", "literals: [planted]",
        "literal: [password=planted]", "envs: [a.env]", "literals: password=planted",
    ])
    func mistakeInAGeneratorQuotesNoSecret(_ field: String) async throws {
        let text = "secretGenerator:\n  - name: db\n    \(field)\n"
        try await with(Self.kustomization(field, .refused, text, ["k/a.env": "a=planted\na=planted\n"])) { shell, spec in
            let printed = try await shell.transcript(["validate", "spec", "-f", spec], code: 65)
            #expect(printed.contains("kubectl failed") && !printed.contains("planted"), "\(printed)")
        }
    }

    @Test(arguments: ["files: [ch]", "chart: ch"]) func schemaIsNotFetched(_ entry: String) async throws {
        let files = [
            "ch/Chart.yaml": Self.chart, "ch/templates/a.yaml": Self.object("a"),
            "ch/values.schema.json": #"{"$ref": "http://127.0.0.1:9/schema.json"}"#,
        ]
        try await with(Case(testDescription: entry, outcome: .accepted, entry: entry, files: files)) { shell, spec in
            try await shell.transcript(["validate", "spec", "-f", spec])
        }
    }

    @Test(arguments: ["repo/demo/link.yaml", "repo/demo/folder/cluster.yaml"])
    func specThatIsALinkOutOfTheRepository(_ path: String) async throws {
        let files = ["link.yaml": "-> ROOT/outside/cluster.yaml", "folder": "-> ROOT/outside"]
        try await with(Case(testDescription: path, outcome: .warned, entry: "files: [a.yaml]", files: files)) { shell, _ in
            let spec = "{apiVersion: slipway.dev/v1alpha1, kind: Cluster, metadata: {name: demo}, spec: {cloud: {provider: local}}}"
            _ = try shell.write(spec, to: "outside/cluster.yaml")
            let command = ["validate", "spec", "-f", "\(shell.folder)/\(path)"]
            #expect(try await shell.transcript(command).contains("leads out of its repository"))
            try await shell.transcript(command + ["--strict-files"], code: 65)
        }
    }

    @Test func everyCommandThatReadsASpecHasTheOption() {
        let reading = SampleCommand.all.filter { $0.options["--file"] != nil }
        #expect(reading.count >= 15 && reading.allSatisfy { $0.options["--strict-files"] != nil })
    }

    @Test(arguments: [
        ("plan cluster demo", true), ("update cluster demo", true), ("update cluster demo --yes", false), ("ssh demo a", false),
        ("validate hosts -f a.yaml", false), ("validate hosts -f a.yaml --strict-files", true), ("update cluster demo --recover", false),
    ])
    func previewsAreRecognized(_ line: String, _ isPreview: Bool) {
        #expect(Invocation(line.split(separator: " ").map(String.init)).isPreview == isPreview)
    }
}
