import Foundation
import Testing

@testable import SlipwayCommands

@Suite struct LoginRegistryTests {
    private static let arguments = ["login", "registry", "demo", "registry.example", "--username", "deploy"]

    @Test func passwordIsOnlyStoredEncrypted() async throws {
        try await Shell.withCluster { shell in
            var asked = shell
            asked.secretAnswers = ["correct horse"]
            let preview = await shell.run(Self.arguments)
            #expect(preview.code == 0 && preview.output.contains("demo-nodes-a-1"), "a preview doesn't prompt: \(preview.messages)")
            let done = await asked.run(Self.arguments + ["--yes"])
            #expect(done.code == 0, "\(done.messages)")
            let spec = await shell.run("get", "spec", "demo", "-o", "json").output
            #expect(spec.contains(/"login" : "[0-9a-f]{16}"/), "\(spec)")
            for path in try FileManager.default.subpathsOfDirectory(atPath: "\(shell.folder)/state") {
                let text = (try? Data(contentsOf: URL(filePath: "\(shell.folder)/state/\(path)"))).map {
                    String(decoding: $0, as: UTF8.self)
                }
                #expect(text?.contains("correct horse") != true, "it is in \(path)")
            }
            // Neither another run nor a spec file that omits the login removes it.
            let again = await shell.run("update", "cluster", "demo")
            #expect(again.output.contains("no changes"), "\(again)")
            let file = try shell.write(await shell.run("get", "spec", "demo").output, to: "demo.yaml")
            let silent = await shell.run("update", "cluster", "demo", "-f", file)
            #expect(silent.output.contains("no changes"), "\(silent)")
            #expect(await shell.run("login", "registry", "demo", "registry.example", "--remove", "--yes").code == 0)
            #expect(await shell.run("get", "spec", "demo", "-o", "json").output.contains(#""login" : "none""#))
        }
    }

    @Test func badInputIsRejected() async throws {
        try await Shell.withCluster { shell in
            let nobody = await shell.run(Self.arguments + ["--yes"])
            #expect(nobody.code == 64 && nobody.messages.contains("--password-file"))
            let file = try shell.write("correct horse\n", to: "password")
            let open = await shell.run(Self.arguments + ["--password-file", file, "--yes"])
            #expect(open.code == 77 && open.messages.contains("others may read it"), "\(open.messages)")
            for wrong in [[], ["--remove", "--username", "ann"], ["--username", "ann:one"]] {
                #expect(await shell.run(["login", "registry", "demo", "registry.example"] + wrong).code == 64)
            }
            let spec = await shell.run("get", "spec", "demo").output
            let typed = try shell.write(spec + "  registries: [{name: registry.example, login: correct horse}]\n", to: "demo.yaml")
            let refused = await shell.run("update", "cluster", "demo", "-f", typed)
            #expect(refused.code == 65 && refused.messages.contains("slipway login registry demo registry.example"), "\(refused.messages)")
            #expect(!refused.messages.contains("correct horse"))
        }
    }
}
