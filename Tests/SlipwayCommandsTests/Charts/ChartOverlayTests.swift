import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

/// Charts in a repository with several spec files.
@Suite(.enabled(if: ShopChart.hasHelm, "no helm on PATH: run this with make test")) struct ChartOverlayTests {
    private static let chart = [
        "Chart.yaml": "{apiVersion: v2, name: shop, version: 1.0.0}", "values.yaml": "{limits: {memory: 1Gi, cpu: 1}}",
        "templates/all.yaml": """
        {apiVersion: v1, kind: Service, metadata: {name: shop, annotations: {values: {{ toJson .Values | quote }}}}}
        ---
        {apiVersion: apps/v1, kind: Deployment, metadata: {name: shop}, spec: {replicas: null}}
        """,
    ]

    /// Returns a shell whose folder is a repository, and the options for a spec two levels below it.
    private func repository(_ shell: Shell, entry: String) throws -> (Shell, [String]) {
        var shell = try shell.withChart(Self.chart)
        for folder in [".git", "clusters/demo", "home"] {
            try FileManager.default.createDirectory(atPath: "\(shell.folder)/\(folder)", withIntermediateDirectories: true)
        }
        shell.environment["HOME"] = "\(shell.folder)/home"
        let text = try String(contentsOfFile: try shell.chartSpec(entry)[1], encoding: .utf8)
        return (shell, ["-f", try shell.write(text, to: "clusters/demo/base.yaml")])
    }

    @Test func eachFileOverridesTheEarlierOnesAsInHelm() async throws {
        try await Shell.with { shell in
            let entry = "{name: shop, chart: ../../shop, valuesFiles: [../../base.yaml], values: {b: inline, c: inline, d: inline}}"
            let (shell, base) = try repository(shell, entry: entry)
            let files = ["base.yaml": "{a: file, b: file, c: file, d: file}", "later.yaml": "{c: later file, d: later file}"]
            for (name, text) in files { _ = try shell.write(text, to: name) }
            let overlay = "spec: {manifests: [{name: shop, valuesFiles: [later.yaml], values: {d: later, limits: {memory: null}}}]}"
            let more = ["-f", try shell.write("# Nothing yet.\n", to: "empty.yaml"), "-f", try shell.write(overlay, to: "overlay.yaml")]
            try await shell.transcript(["create", "cluster", "--yes"] + base + more)
            let expected = #"{"a":"file","b":"inline","c":"later file","d":"later","limits":{"cpu":1}}"#
            #expect(shell.clusterObject("Service/default/shop")?["metadata"]?["annotations"]?["values"]?.text == expected)

            #expect(try await shell.transcript(["update", "cluster"] + base + ["-f", "-"], code: 65).contains("it is empty"))
            let plan = try await shell.transcript(["update", "cluster"] + base)
            #expect(plan.contains("~ update the manifests of shop ~") && plan.contains("its values or objects change"), "\(plan)")
        }
    }

    @Test(arguments: [
        ("../../../outside.yaml", "outside the spec's repository"), ("../../link", "outside the spec's repository"),
        ("../../.git/config", "files in .git"), ("../../huge.yaml", "lines or items"),
    ])
    func valuesFileIsRefused(path: String, words: String) async throws {
        try await Shell.with { shell in
            let (shell, base) = try repository(shell, entry: "{name: shop, chart: ../../shop, valuesFiles: [\(path)]}")
            _ = try shell.write("{}", to: ".git/config")
            _ = try shell.write(String(repeating: "a: 1\n", count: 250_001), to: "huge.yaml")
            try FileManager.default.createSymbolicLink(atPath: "\(shell.folder)/link", withDestinationPath: #filePath)
            #expect(try await shell.transcript(["validate", "spec"] + base, code: 65).contains(words))
        }
    }

    @Test func homeFolderIsNoRepository() async throws {
        try await Shell.with { shell in
            var (shell, base) = try repository(shell, entry: "{name: shop, chart: ../../shop}")
            shell.environment["HOME"] = shell.folder
            base.insert(contentsOf: ["validate", "spec"], at: 0)
            #expect(try await shell.transcript(base, code: 65).contains("outside the spec's folder"))
        }
    }
}
