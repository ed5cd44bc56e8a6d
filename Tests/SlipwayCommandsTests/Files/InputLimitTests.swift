import ClusterModel
import Foundation
import HostFiles
import TestSupport
import Testing

@testable import SlipwayCommands

@Suite struct InputLimitTests {
    @Test func endlessKeyOrPasswordFileIsRefused() async throws {
        try await Shell.withCluster { shell in
            for line in ["export kubeconfig demo --key-file", "login registry demo quay.io -u me --yes --password-file"] {
                let run = await shell.run(line.split(separator: " ").map(String.init) + ["/dev/zero"])
                #expect(run.code == 64 && run.messages.contains("1 MiB"), "\(run)")
            }
        }
    }

    @Test func logFileGetsAShortAnswer() async throws {
        try await Shell.withCluster { shell in
            let log = (0..<400).map { "Dec 26 10:00:00 web nginx[\($0)]: request served\n" }.joined()
            let run = await shell.run("validate", "spec", "-f", "-", input: log)
            #expect(run.code == 65 && run.messages.contains("not a spec") && run.messages.hasSuffix("\n1 error\n"), "\(run)")

            let mixed = await shell.run("validate", "spec", "-f", "-", input: UsageTests.spec + log)
            #expect(mixed.code == 65 && mixed.messages.contains("only the first 50") && mixed.messages.count < 20_000)
            let json = await shell.run("create", "cluster", "-f", "-", "--yes", "-o", "json", input: UsageTests.spec + log)
            #expect(json.code == 65 && json.messages.split(separator: "\n").count == 50)

            var other = shell
            let path = try shell.write(log, to: "log")
            other.environment["KUBECONFIG"] = path
            let export = await other.run("export", "kubeconfig", "demo")
            #expect(export.code == 1 && export.messages.replacing(/\s+/, with: " ").contains("not a kubeconfig"), "\(export)")
            #expect(try UserFile.read(path) == Array(log.utf8))
        }
    }

    @Test func endlessSpecIsToldTheLimitOfASpec() async throws {
        try await Shell.with { shell in
            let run = await shell.run("validate", "spec", "-f", "/dev/zero")
            #expect(run.code == 65 && run.messages.contains("more than 16 MiB"), "\(run)")
        }
    }

    @Test func deviceIsRefusedAsABackup() async throws {
        try await Shell.withCluster { shell in
            let run = await shell.run("restore", "cluster", "demo", "--backup", "/dev/zero")
            #expect(run.code == 64 && run.messages.contains("not a regular file"), "\(run)")
        }
    }

    /// Each alias nests the previous one, so the value is much deeper than its text.
    @Test(arguments: [(1, 2000), (80, 200)]) func deepValuesAreRefusedEverywhere(aliases: Int, depth: Int) async throws {
        let items = (0..<aliases).map { index in
            "&a\(index) " + String(repeating: "[", count: depth) + (index == 0 ? "x" : "*a\(index - 1)")
                + String(repeating: "]", count: depth)
        }
        let value = "[\(items.joined(separator: ",\n  "))]"
        try await Shell.withCluster { shell in
            var shell = shell
            let file = try shell.write("kind: Config\nx: \(value)\n", to: "deep.yaml")
            shell.environment["KUBECONFIG"] = file
            let manifests = UsageTests.spec + "  manifests: [{name: deep, files: ['\(file)']}]\n"
            let runs = [
                await shell.run("validate", "spec", "-f", file), await shell.run("validate", "spec", "-f", "-", input: manifests),
                await shell.run("set", "cluster", "demo", "access.api=\(value)"), await shell.run("export", "kubeconfig", "demo"),
                await shell.run("import", "kops", file),
            ]
            #expect(runs.map(\.code) == [65, 65, 64, 1, 65])
            for run in runs {
                #expect(run.messages.contains(/levels|nested/) && !run.messages.contains("yaml_"), "\(run.messages.prefix(300))")
            }
        }
    }

    @Test(arguments: [
        ("```yaml\napiVersion: v1\nkind: ConfigMap\n```\n", "m.yaml:1:", "Markdown code fence"),
        ("apiVersion: v1\nkind: ConfigMap\nmetadata:\n\tname: x\n", "m.yaml:4:", "a tab cannot indent"),
        ("apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name:\u{A0}x\n", "m.yaml:4:", "no-break space"),
        ("apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name:\u{A0}x\n  namespace: y\n", "m.yaml:4:", "no-break space"),
    ]) func pastedManifestIsToldTheCause(text: String, place: String, cause: String) async throws {
        try await Shell.with { shell in
            _ = try shell.write(text, to: "m.yaml")
            let spec = try shell.write(UsageTests.spec + "  manifests: [{name: m, files: [m.yaml]}]\n", to: "demo.yaml")
            let run = await shell.run("validate", "spec", "-f", spec)
            #expect(run.code == 65 && run.messages.contains(place) && run.messages.contains(cause), "\(run)")
        }
    }

    @Test func noBreakSpaceIsNamedWhenTheNextLineFails() async throws {
        try await Shell.with { shell in
            let run = await shell.run("validate", "spec", "-f", "-", input: "spec:\n  controlPlane:\n    count:\u{A0}1\n    zones: [a]\n")
            #expect(run.code == 65 && run.messages.contains(":3:11:") && run.messages.contains("no-break space"), "\(run)")
        }
    }

    @Test func failedDownloadDoesNotMakeASpecInvalid() async throws {
        let server = try LoopbackServer { _, _ in .missing }
        defer { server.stop() }
        try await Shell.with { shell in
            let url = "\(server.url)/m.yaml#sha256=\(String(repeating: "a", count: 64))"
            let spec = UsageTests.spec + "  manifests: [{name: m, files: ['\(url)']}]\n"
            #expect(await shell.run("validate", "spec", "-f", "-", input: spec).code == 69)
            #expect(await shell.run("validate", "spec", "-f", "-", input: spec + "  unknown: 1\n").code == 65)
        }
    }

    @Test func manualStatesEveryReadLimit() throws {
        let page = Manual.root.appending(path: "docs/reference/environment.md")
        let text = try String(contentsOf: page, encoding: .utf8)
        for limit in ReadLimit.allCases { #expect(text.contains("| \(limit.rawValue) MiB")) }
    }

    @Test(arguments: [(510, 0), (511, 65)] as [(Int, Int32)]) func manifestsAreRefusedOnlyBeyondTheDepthThatWorks(depth: Int, code: Int32)
        async throws
    {
        try await Shell.with { shell in
            let nested = String(repeating: "{a: ", count: depth - 1) + "1" + String(repeating: "}", count: depth - 1)
            _ = try shell.write("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: deep}\ndata: \(nested)\n", to: "deep.yaml")
            let spec = try shell.write(UsageTests.spec + "  manifests: [{name: deep, files: [deep.yaml]}]\n", to: "demo.yaml")
            let run = await shell.run("create", "cluster", "-f", spec)
            #expect(run.code == code, "\(run.messages.prefix(400))")
        }
    }

    @Test func setHasTheSameGuardsAsAFile() async throws {
        try await Shell.withCluster { shell in
            let levels = (1...12).map { "&a\($0) [\(Array(repeating: "*a\($0 - 1)", count: 9).joined(separator: ", "))]" }
            for assignment in ["access.api=[&a0 x, \(levels.joined(separator: ", "))]", String(repeating: "a.", count: 5000) + "a=1"] {
                #expect(await shell.run("set", "cluster", "demo", assignment).code == 64)
            }
        }
    }

    @Test func commandInAnErrorCanBePasted() async throws {
        try await Shell.with { shell in
            let file = try shell.write(
                "apiVersion: kops.k8s.io/v1alpha2\nkind: Cluster\n", to: "o'brien's files (old); more, and more.yaml")
            let run = await shell.run("validate", "spec", "-f", file)
            #expect(run.messages.hasSuffix(" slipway import kops \(file.shellQuoted)\n"), "\(run)")
        }
    }
}
