import SimulatedCloud
import Testing

@Suite struct CreateIfMissingTests {
    @Test func unknownClusterWithAFileIsToldHowToCreateIt() async throws {
        try await Shell.with { shell in
            let file = try shell.write(UsageTests.spec, to: "demo.yaml")
            for verb in ["plan", "update"] {
                let run = await shell.run(verb, "cluster", "-f", file)
                #expect(run.code == 66 && run.messages.contains("slipway create cluster -f \(file)") && run.messages.contains("--create"))
                #expect(await shell.run(verb, "cluster", "demo", "--create").code == 64)
            }
        }
    }

    @Test(arguments: [true, false]) func oneRecipeCreatesAndThenUpdates(savesPlan: Bool) async throws {
        try await Shell.with { shell in
            for count in [1, 2] {
                let file = try shell.write(UsageTests.spec.replacing("count: 3", with: "count: \(count)"), to: "demo.yaml")
                if savesPlan {
                    await shell.expectSuccess("plan", "cluster", "-f", file, "--create", "--out", "\(shell.folder)/demo.plan")
                    await shell.expectSuccess("apply", "\(shell.folder)/demo.plan", "--yes")
                } else {
                    await shell.expectSuccess("update", "cluster", "-f", file, "--create", "--yes")
                }
                #expect(await shell.run("get", "machines", "demo").output.matches(of: /running/).count == 1 + count)
                #expect(shell.exists("kube/config"))
            }
        }
    }

    @Test(arguments: ["plan", "update"]) func openSpecStillNeedsConsent(_ verb: String) async throws {
        try await Shell.with { shell in
            let flags = ["--cloud", "aws", "--zones", "us-east-1a", "--open-to-world", "--dry-run"]
            let file = try shell.write(await shell.run(["create", "cluster", "demo"] + flags).output, to: "demo.yaml")
            let run = await shell.run(verb, "cluster", "-f", file, "--create")
            #expect(run.code == 65 && run.messages.contains("--open-to-world"), "\(run)")
            #expect(await shell.run("get", "clusters").output == "no clusters\n")
            let allowed = await shell.run(verb, "cluster", "-f", file, "--create", "--open-to-world")
            #expect(!allowed.messages.contains("add --open-to-world"), "\(allowed)")
        }
    }
}
