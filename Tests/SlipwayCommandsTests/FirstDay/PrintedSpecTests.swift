import Foundation
import Testing

/// A file from `get spec` must stay valid, and drop nothing, whatever other commands record later.
@Suite struct PrintedSpecTests {
    @Test func printedJSONWithAMirrorsVersionsIsASpec() async throws {
        try await Shell.withCluster { shell in
            let record = #""assets" : {"mirrorVersions": {"1.34.3": {"etcd": "3.6.4"}},"#
            let printed = await shell.run("get", "spec", "demo", "-o", "json").output
            try #require(printed.contains(#""assets" : {"#))
            let file = try shell.write(printed.replacing(#""assets" : {"#, with: record), to: "cluster.json")
            await shell.expectSuccess("apply", "-f", file, "--detailed-exit-code")
        }
    }

    @Test(arguments: 0..<8) func printedSpecChangesNothingAfterLaterCommands(printedAfter count: Int) async throws {
        try await Shell.withCluster { shell in
            let files = "nodeDefaults.files=[{path: /etc/token, content: one, secret: true}]"
            await shell.expectSuccess("set", "cluster", "demo", files)
            var shell = shell
            shell.secretAnswers = ["password"]
            let login = ["login", "registry", "demo", "registry.example", "--username", "me", "--yes"]
            let commands: [() async throws -> Shell.Run] = [
                { await shell.run("update", "cluster", "demo", "--yes") },
                { await shell.run(try shell.loadArguments(for: "web:1") + ["--yes"]) },
                { await shell.run(login) },
                { await shell.run(try shell.loadArguments(for: "web:2") + ["--yes"]) },
                { await shell.run(try shell.loadArguments(for: "web:1", content: [2]) + ["--yes"]) },
                { await shell.run(login) },
                { await shell.run("rotate", "cluster", "demo", "--encryption-key", "--yes") },
                { await shell.run("login", "registry", "demo", "registry.example", "--remove", "--yes") },
            ]
            var file: String?
            for (index, command) in commands.enumerated() {
                let run = try await command()
                try #require(run.code == 0, "\(run)")
                if index == count { file = try shell.write(await shell.run("get", "spec", "demo").output, to: "cluster.yaml") }
                guard let file else { continue }
                let preview = await shell.run("apply", "-f", file, "--detailed-exit-code")
                #expect(preview.code == 0 && preview.messages.contains("no changes"), "after command \(index): \(preview)")
            }
            #expect(await shell.run("get", "spec", "demo", "-o", "json").output.contains("web:2"))
        }
    }
}
