import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

@testable import SlipwayCommands

/// Paths resolve the same way in flags and variables, and messages name the resolved file.
@Suite struct UserPathsTests {
    @Test(arguments: ["~/clusters", "$SLIPWAY_STATE"]) func tildeIsExpandedWithoutAShell(_ written: String) async throws {
        try await Shell.with { shell in
            var shell = shell
            var create = LifecycleTests.create
            if written.hasPrefix("~") { create.append("--state=\(written)") } else { shell.environment["SLIPWAY_STATE"] = "~/clusters" }
            shell.environment["SLIPWAY_KEY_FILE"] = "~/keys/one"
            #expect(await shell.run(create).code == 0)
            defer { try? FileManager.default.removeItem(atPath: "./~") }
            #expect(!FileManager.default.fileExists(atPath: "./~"), "no folder of that name")
            #expect(await shell.run("get", "clusters", "--state", "\(shell.folder)/clusters").output.contains("demo"))
            let made = await shell.run(create + ["--yes"])
            #expect(made.code == 0 && made.messages.contains("created the key \(shell.folder)/keys/one"), "\(made.messages)")
        }
    }

    @Test func storeInLiteralTildeFolderIsStillFound() async throws {
        try await Program.with { program in
            // An earlier release created such folders.
            let home = ["HOME": "\(program.folder)/home"]
            let run = try await program.run(
                "mkdir -p '~'; create --state=./~/old && slipway get clusters --state='~/old'", environment: home)
            #expect(run.code == 0 && run.output.contains("demo"), "\(run)")
            let both = try await program.run("mkdir -p home/old; slipway get clusters --state='~/old'", environment: home)
            #expect(both.code == 64 && both.messages.contains("home/old") && both.messages.contains("/~/old"), "\(both)")
        }
    }

    @Test func deleteSearchesAllKubeconfigFiles() async throws {
        try await Shell.withCluster { shell in
            var shell = shell
            let first = try shell.write("apiVersion: v1\nkind: Config\n", to: "first")
            let broken = try shell.write("not: [a kubeconfig", to: "broken")
            shell.environment["KUBECONFIG"] = "\(first):\(broken):\(shell.folder)/kube/config"
            let run = await shell.run("delete", "cluster", "demo", "--yes")
            #expect(run.code == 0 && run.messages.contains("removed cluster demo from \(shell.folder)/kube/config"), "\(run.messages)")
            #expect(!shell.exists("kube/config") && shell.exists("first") && shell.exists("broken"))
        }
    }

    @Test func clusterIsCreatedEvenIfKubeconfigIsUnwritable() async throws {
        try await Shell.with { shell in
            var shell = shell
            let file = try shell.write("a file", to: "file")
            shell.environment["KUBECONFIG"] = "\(file)/config"
            let run = await shell.run(LifecycleTests.create + ["--yes"])
            let words = run.messages.replacing(/\s+/, with: " ")
            #expect(run.code == 1, "\(words)")
            #expect(words.contains("cluster demo was created and is healthy, but its kubeconfig could not be written"), "\(words)")
            #expect(words.contains("slipway export kubeconfig demo"))
            #expect(await shell.run("validate", "cluster", "demo").code == 0)
        }
    }

    /// Later steps may wait for something that the user has to install with kubectl.
    @Test func contextIsWrittenOnceTheAPIIsUp() async throws {
        try await Shell.with { shell in
            shell.simulator.fail { change, _ in
                change.contains("patch node") ? SlipwayError(.failed, doing: "changing the node", cause: "it is not taken") : nil
            }
            let run = await shell.run(LifecycleTests.create + ["--yes"])
            #expect(run.code == 1 && run.messages.contains("kubectl context demo in"), "\(run.messages)")
            #expect(shell.exists("kube/config"))
        }
    }

    @Test func suggestedCommandsCanBeCopied() async throws {
        try await Shell.with { shell in
            #expect(await shell.run(LifecycleTests.create).code == 0)
            let file = "\(shell.folder)/it's my plan"
            let run = await shell.run("plan", "cluster", "demo", "--out", file)
            #expect(run.code == 0 && run.messages.contains("slipway apply '\(shell.folder)/it'\\''s my plan' --yes"), "\(run.messages)")
        }
        #expect("a b".shellWord == "'a b'" && "".shellWord == "''" && "./demo-1.yaml".shellWord == "./demo-1.yaml")
        #expect("~/x".shellWord == "'~/x'" && "$HOME".shellWord == "'$HOME'")
    }
}
