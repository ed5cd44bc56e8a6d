import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

@testable import SlipwayCommands

/// The default store is relative to the working directory. A command in another folder must lead to the cluster, and do nothing else.
@Suite struct WrongFolderTests {
    /// How a command in another folder can learn of the cluster.
    enum Trace: CaseIterable { case index, tags }

    private struct Folders {
        /// The shells of the cluster's folder and of another one. Neither chooses a store.
        var right: Shell
        var wrong: Shell
        var file: String

        var option: String { "--state \(right.folder)/right/state" }
        var stray: String { "\(right.folder)/wrong/state" }
    }

    private func withFolders(trace: Trace = .index, previewsFirst: Bool = false, _ body: (Folders) async throws -> Void) async throws {
        try await Shell.with { shell in
            var right = shell
            right.environment["SLIPWAY_STATE"] = nil
            right.workingDirectory = "\(shell.folder)/right"
            // Without tags, the cluster is in a cloud that the other command has no reason to ask.
            var wrong = trace == .tags ? right : Shell(folder: shell.folder, simulator: Simulator(), clock: shell.clock)
            wrong.environment = right.environment
            wrong.workingDirectory = "\(shell.folder)/wrong"
            let file = try shell.write(UsageTests.spec, to: "cluster.yaml")
            if previewsFirst { await wrong.expectSuccess("apply", "-f", file) }
            await right.expectSuccess("apply", "-f", file, "--yes")
            if trace == .tags { try shell.remove(".cache") }
            try await body(Folders(right: right, wrong: wrong, file: file))
        }
    }

    /// The arguments that follow the cluster's name, for the commands that need some.
    private static let arguments: [String: [String]] = [
        "set cluster": ["pools.nodes.count=2"], "create pool": ["batch"], "delete pool": ["nodes"], "delete machine": ["demo-nodes-a-1"],
        "ssh": ["demo-nodes-a-1"], "unlock": ["0123"], "state move": ["--to", "/nonexistent/elsewhere"],
        "rotate cluster": ["--all"], "clean host": ["10.0.0.1"], "login registry": ["registry.example", "--remove"],
        "login backups": ["--remove"], "export trust-policy": ["default/web"], "serve pause": ["--for", "1h"],
        "export issuer": ["--out", "/nonexistent/issuer"],
    ]

    /// The commands that don't need a cluster of the name.
    private static let others: Set<String> = ["init", "serve run"]

    @Test(arguments: Trace.allCases, [false, true]) func everyCommandNamesTheRightStore(_ trace: Trace, hasPreview: Bool) async throws {
        try await withFolders(trace: trace, previewsFirst: hasPreview) { folders in
            let commands = DeclaredCommand.all.map(\.words).filter { words in
                CommandPath(words).takesClusterName && !Self.others.contains(words.joined(separator: " "))
            }
            #expect(commands.count > 35)
            folders.right.simulator.changes.clear()
            for words in commands {
                var line = words + ["demo"] + Self.arguments[words.joined(separator: " "), default: []]
                if words == ["load", "image"] { line = try folders.wrong.loadArguments(for: "web:1") }
                if CommandPath(words).accepts("--yes") { line.append("--yes") }
                let run = await folders.wrong.run(line)
                #expect([66, 73].contains(run.code) && run.messages.contains(folders.option), "\(line): \(run)")
                #expect(!run.messages.contains("--recover"), "\(line): \(run)")
            }
            #expect(folders.right.simulator.changes.all.isEmpty && folders.wrong.simulator.changes.all.isEmpty)
        }
    }

    @Test(arguments: Trace.allCases, [[], ["--yes"]]) func applyBuildsNoTwin(_ trace: Trace, _ options: [String]) async throws {
        try await withFolders(trace: trace) { folders in
            let run = await folders.wrong.run(["apply", "-f", folders.file] + options)
            #expect(run.code == 73 && run.messages.contains(folders.option), "\(run)")
            #expect(!FileManager.default.fileExists(atPath: folders.stray))
        }
    }

    @Test func cloudShowsANamesakeFromAnotherComputer() async throws {
        try await withFolders(trace: .tags) { folders in
            var wrong = folders.wrong
            let account = wrong.simulator
            wrong.cloud = { place, _ in place.provider == .local ? Simulator() : account }
            let run = await wrong.run(
                "create", "cluster", "demo", "--cloud", "hetzner", "--zones", "fsn1", "--access", "203.0.113.7/32", "--assets", "/mirror")
            #expect(run.code == 73 && run.messages.contains(folders.option), "\(run)")
        }
    }

    @Test func chosenStoreGetsASecondClusterWithAWarning() async throws {
        try await withFolders { folders in
            let run = await folders.wrong.run("apply", "-f", folders.file, "--state", folders.stray, "--yes")
            #expect(run.code == 0 && run.messages.ranges(of: folders.option).count == 1, "\(run)")
            // From then on, each folder has its own.
            #expect(await folders.wrong.run("validate", "demo").code == 0)
            #expect(await folders.right.run("validate", "demo").code == 0)
        }
    }

    @Test func forgettingAPreviewSaysThatTheClusterRunsOn() async throws {
        try await withFolders(previewsFirst: true) { folders in
            #expect(await folders.wrong.run("status").messages.contains("slipway delete cluster demo --state ./state --yes"))
            let run = await folders.wrong.run("delete", "cluster", "demo", "--state", folders.stray, "--yes")
            #expect(run.code == 0 && run.messages.contains(folders.option), "\(run)")
            #expect(await folders.right.run("validate", "demo").code == 0)
        }
    }

    @Test(
        arguments: [["status"], ["validate"], ["get", "clusters"], ["get", "machines"], ["export", "kubeconfig"], ["stop"]], [false, true])
    func commandWithoutANameListsTheOtherStores(_ command: [String], hasOtherPreview: Bool) async throws {
        try await withFolders { folders in
            if hasOtherPreview { await folders.wrong.expectSuccess("create", "cluster", "other", "--assets", "/mirror") }
            #expect(await folders.wrong.run(command).messages.contains(folders.option))
        }
    }

    @Test func renamedFolderIsNotSuggestedUnderItsOldName() async throws {
        try await withFolders(trace: .tags) { folders in
            var moved = folders.right
            moved.workingDirectory = "\(moved.folder)/renamed"
            try FileManager.default.moveItem(atPath: "\(moved.folder)/right", toPath: "\(moved.folder)/renamed")
            let run = await folders.wrong.run("apply", "-f", folders.file, "--yes")
            #expect(run.code == 73 && run.messages.contains("moved") && !run.messages.contains(folders.option), "\(run)")
            await moved.expectSuccess("status")
            #expect(await folders.wrong.run("status", "demo").messages.contains("--state \(moved.folder)/renamed/state"))
        }
    }

    @Test func previewLeavesABareCommandUnambiguous() async throws {
        try await withFolders { folders in
            await folders.right.expectSuccess("create", "cluster", "other", "--cloud", "local", "--assets", "/mirror")
            #expect(await folders.right.run("status").output.hasPrefix("Cluster demo is healthy"))
        }
    }

    @Test func deletedClusterIsNoObstacle() async throws {
        try await withFolders { folders in
            await folders.right.expectSuccess("delete", "cluster", "demo", "--yes")
            #expect(!folders.right.exists(".cache/slipway/clusters"))
            await folders.wrong.expectSuccess("apply", "-f", folders.file, "--yes")
        }
    }

    @Test func movedStateIsFoundFromItsFormerFolder() async throws {
        try await withFolders { folders in
            let destination = "\(folders.right.folder)/shared"
            await folders.right.expectSuccess("state", "move", "demo", "--to", destination)
            for shell in [folders.right, folders.wrong] {
                let run = await shell.run("apply", "-f", folders.file, "--yes")
                #expect(run.code == 73 && run.messages.contains("--state \(destination)"), "\(run)")
            }
        }
    }
}
