import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

/// What happens to `helmReleases` before Helm gets a cluster. The rig tests the rest.
@Suite(.enabled(if: ShopChart.hasHelm, "no helm on PATH: run this with make test")) struct HelmReleaseSpecTests {
    private func spec(_ entries: String, _ shell: Shell) throws -> [String] {
        try shell.chartSpec("", more: ", helmReleases: [\(entries)]")
    }

    @Test func createShowsTheObjectsAndNeedsHelmBeforeItsFirstMachine() async throws {
        try await Shell.with { shell in
            let shell = try shell.withChart()
            let options = try spec("{name: shop, namespace: store, chart: shop, values: {token: planted-3e9a}}", shell)
            let plan = try await shell.transcript(["plan", "cluster", "--create", "--out", "\(shell.folder)/demo.plan"] + options)
            #expect(plan.contains("install the Helm release store/shop") && plan.contains("Deployment store/web"), "\(plan)")
            let file = try String(contentsOfFile: "\(shell.folder)/demo.plan", encoding: .utf8)
            #expect(!(plan + file).contains("planted"))
            let refusal = try await shell.withoutPrograms.transcript(["apply", "\(shell.folder)/demo.plan", "--yes"], code: 65)
            #expect(refusal.contains("helm is not installed") && shell.simulator.with { $0.machines.isEmpty }, "\(refusal)")
        }
    }

    @Test func unreadableSecretsDoNotBlockWorkOnMachines() async throws {
        try await Shell.with { shell in
            let shell = try shell.withChart()
            try await shell.transcript(["create", "cluster", "--yes"] + shell.chartSpec(""))
            try await shell.transcript(["replace"] + spec("{name: shop, chart: shop}", shell))
            shell.simulator.network(try shell.uid) { $0.objects["Secret/default/damaged"] = .null }
            #expect(try await shell.transcript(["update", "cluster", "demo", "--yes"], code: 1).contains("listing the Helm releases"))
            try await shell.withoutPrograms.transcript(["rolling-update", "cluster", "demo", "--pool", "nodes", "--force", "--yes"])
        }
    }

    @Test func tooLargeChartsAreNamed() async throws {
        var (files, random) = (ShopChart.files, SeededGenerator(seed: 1))
        files["noise.txt"] = Data((0..<300_000).flatMap { _ in withUnsafeBytes(of: random.next(), Array.init) }).base64EncodedString()
        try await Shell.with { [files] shell in
            let shell = try shell.withChart(files)
            try await shell.transcript(["validate", "spec"] + spec("{name: a, chart: shop}", shell))
            let text = try await shell.transcript(
                ["validate", "spec"] + spec("{name: a, chart: shop}, {name: b, chart: shop}", shell), code: 65)
            #expect(text.contains("the largest are") && text.contains("b (23"), "\(text)")
        }
    }

    @Test func chartThatNeedsAClusterIsOnlyAWarning() async throws {
        var files = ShopChart.files
        files["templates/all.yaml"] = #"{{ fail (print "no Secret for " .Values.url) }}"#
        try await Shell.with { shell in
            let shell = try shell.withChart(files)
            let text = try await shell.transcript(
                ["validate", "spec"] + spec("{name: shop, chart: shop, values: {url: planted-3e9a}}", shell))
            #expect(text.contains("can't be rendered without a cluster") && text.contains("no Secret for <secret>"), "\(text)")
        }
    }

    @Test(arguments: [
        ("{name: shop}", "the entry has no chart"), ("{name: shop, chart: shop, timeout: 0s}", "wait: false"),
        ("{name: shop, chart: shop, secretsRevision: 1}", "unknown key"), ("{name: shop, chart: shop, crds: replace}", "create"),
        ("{name: a, release: b, chart: shop}, {name: b, chart: shop}", "the same release and namespace"),
        ("{name: shop, chart: shop, values: planted-3e9a}", "expected a mapping"),
    ])
    func mistakesAreExplained(entries: String, words: String) async throws {
        try await Shell.with { shell in
            let shell = try shell.withChart()
            let text = try await shell.transcript(["validate", "spec"] + spec(entries, shell), code: 65)
            #expect(text.contains(words) && !text.contains("planted"), "\(text)")
        }
    }
}
