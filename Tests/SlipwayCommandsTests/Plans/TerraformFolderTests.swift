import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

@testable import SlipwayCommands

/// `plan cluster --target terraform`.
@Suite struct TerraformFolderTests {
    private static let flags = [
        "create", "cluster", "demo", "--cloud", "aws", "--zones", "us-east-1a", "--access", "10.0.0.0/8", "--kubernetes-version", "1.20.2",
    ]

    @Test func networkIsWrittenWithNextSteps() async throws {
        try await Shell.with { shell in
            let spec = try shell.write(await shell.run(Self.flags + ["--dry-run"]).output, to: "demo.yaml")
            let plan = ["plan", "cluster", "demo", "-f", spec, "--target", "terraform", "--out", "\(shell.folder)/net work"]
            let run = await shell.run(plan)
            #expect(run.code == 0 && run.output.isEmpty, "\(run.messages)")
            #expect(
                run.messages.hasSuffix(
                    "  terraform '-chdir=\(shell.folder)/net work' output -json cluster | slipway apply -f - --yes\n"))
            let file = "\(shell.folder)/net work/main.tf"
            let text = try String(contentsOfFile: file, encoding: .utf8)
            #expect(text.contains(#"resource "aws_vpc" "cluster""#) && shell.simulator.isEmpty)
            try (text + "changed").write(toFile: file, atomically: true, encoding: .utf8)
            #expect(await shell.run(plan).code == 0)
            #expect(try String(contentsOfFile: file, encoding: .utf8) == text)
        }
    }

    @Test func foreignFileIsNotOverwritten() async throws {
        try await Shell.with { shell in
            let spec = try shell.write(await shell.run(Self.flags + ["--dry-run"]).output, to: "demo.yaml")
            let file = try shell.write("# mine\n", to: "main.tf")
            let run = await shell.run("plan", "cluster", "demo", "-f", spec, "--target", "terraform", "--out", shell.folder)
            #expect(
                run.code == 77 && run.messages.replacing(/\s+/, with: " ").contains("was not generated for this cluster"), "\(run.messages)"
            )
            #expect(try String(contentsOfFile: file, encoding: .utf8) == "# mine\n")
        }
    }

    @Test func clusterWithANetworkIsRefused() async throws {
        try await Shell.with { shell in
            let made = await shell.run(Self.flags + ["--assets", "/mirror", "--yes"])
            #expect(made.code == 0, "\(made.messages)")
            let run = await shell.run("plan", "cluster", "demo", "--target", "terraform", "--out", "\(shell.folder)/net")
            #expect(run.code == 77 && run.messages.replacing(/\s+/, with: " ").contains("Slipway has created"), "\(run.messages)")
            #expect(await shell.run("plan", "cluster", "other", "--target", "terraform", "--out", "\(shell.folder)/net").code == 66)
            #expect(!FileManager.default.fileExists(atPath: "\(shell.folder)/net"))
        }
    }

    @Test(arguments: [
        ["--target", "terraform"], ["--target", "pulumi", "--out", "x"], ["--target", "terraform", "--out", "x", "--graph"],
    ])
    func invalidTargetOptionsExitWith64(_ options: [String]) async throws {
        try await Shell.with { shell in #expect(await shell.run(["plan", "cluster", "demo"] + options).code == 64) }
    }
}
