import Foundation
import Testing

@Suite struct InitTests {
    @Test(arguments: [
        ("local", []), ("aws", ["--access", "203.0.113.7/32"]), ("hetzner", ["--access", "203.0.113.7/32"]),
        ("hosts", ["--hosts", "10.0.0.11,10.0.0.12,10.0.0.13"]),
    ])
    func specIsValidOnceItIsFilledIn(cloud: String, options: [String]) async throws {
        try await Shell.with { shell in
            let text = await shell.run(["init", "--cloud", cloud, "--out", "-"] + options).output
            try Golden.expect(text, equals: "init-\(cloud).txt")
            let run = await shell.run("validate", "spec", "-f", "-", input: text)
            #expect(run.messages == "the spec of cluster demo is valid\n")

            guard !options.isEmpty else { return }
            let file = "\(shell.folder)/cluster.yaml"
            #expect(await shell.run("init", "--cloud", cloud, "--out", file).messages.contains("fill in"))
            #expect(await shell.run("apply", "-f", file, "--yes").code == 65)
        }
    }

    @Test(arguments: [[], ["--region", "eu-west-1"], ["--zones", "eu-west-1a"]])
    func saysSoIfItChoosesTheRegion(options: [String]) async throws {
        try await Shell.with { shell in
            let run = await shell.run(["init", "--cloud", "aws", "--out", "-"] + options)
            #expect(run.output.contains("us-east-1") == options.isEmpty)
            #expect(run.messages.contains("the spec uses us-east-1") == options.isEmpty, "\(run)")
        }
    }

    @Test func existingFileIsKept() async throws {
        try await Shell.with { shell in
            let file = try shell.write("mine", to: "cluster.yaml")
            #expect(await shell.run("init", "--out", file).code == 73)
            let text = try String(contentsOfFile: file, encoding: .utf8)
            #expect(text == "mine")
        }
    }

    @Test(arguments: [["a: b"], ["aws"], ["cluster"], ["--cloud", "gcp"], ["--cloud", "aws", "--access", "]"], ["--hosts", "192.0.2.1"]])
    func badInputWritesNothing(_ words: [String]) async throws {
        try await Shell.with { shell in
            let run = await shell.run(["init", "--out", "\(shell.folder)/cluster.yaml"] + words)
            #expect([64, 65].contains(run.code) && !shell.exists("cluster.yaml"), "\(run)")
        }
    }

    @Test func hostsMayHaveAUserAndTheCommentedSettingsAreValid() async throws {
        try await Shell.with { shell in
            let text = await shell.run("init", "--cloud", "hosts", "--hosts", "ops@10.0.0.11", "--out", "-").output
            let uncommented = text.replacing(/# (hosts:\n|  tunnel|access:|  api:)/) { String($0.1) }
            #expect(text.contains("{address: 10.0.0.11, user: ops}") && uncommented.contains("\n      tunnel: {encryption: wireguard}"))
            #expect(await shell.run("validate", "spec", "-f", "-", input: uncommented).messages == "the spec of cluster demo is valid\n")
        }
    }
}
