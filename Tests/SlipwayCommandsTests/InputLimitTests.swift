import Foundation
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
        try await Shell.with { shell in
            let log = (0..<400).map { "Dec 26 10:00:00 web nginx[\($0)]: request served\n" }.joined()
            let run = await shell.run("validate", "spec", "-f", "-", input: log)
            #expect(run.code == 65 && run.messages.contains("only the first 50") && run.messages.count < 20_000)
        }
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

    @Test func quotedWordsOfACommandAreNeverWrapped() {
        let command = "chmod 600 '/home/ana/keys (old); more, and more/o'\\''brien key'"
        let wrapped = wrap("if no one has read it: \(command); then try again".withUnbreakableCommands, width: 30).withPlainSpaces
        #expect(wrapped.split(separator: "\n").contains { $0.contains(command) })
        #expect(wrapped.hasSuffix("\nthen try again"))
    }
}
