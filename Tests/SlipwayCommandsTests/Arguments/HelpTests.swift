import ArgumentParser
import Foundation
import SimulatedCloud
import Synchronization
import TestSupport
import Testing

@testable import SlipwayCommands

@Suite struct HelpTests {
    static let commands: [[String]] = DeclaredCommand.all.map(\.words)

    private static let pages = Mutex<[[String]: String]>([:])

    /// Returns the output of `--help` at the default width. Generating it is slow, so tests that only read it share a cache.
    static func help(_ path: [String], in shell: Shell) async -> String {
        if let page = pages.withLock({ $0[path] }) { return page }
        let page = await shell.run(path + ["--help"]).output
        pages.withLock { $0[path] = page }
        return page
    }

    @Test(arguments: commands) func helpMatchesGoldenFile(_ path: [String]) async throws {
        try await Shell.with { shell in
            let run = await shell.run(path + ["--help"])
            HelpTests.pages.withLock { $0[path] = run.output }
            #expect(run.code == 0)
            #expect(run.messages.isEmpty)
            expectFits(run.output, 80)
            let made = try FileManager.default.contentsOfDirectory(atPath: shell.folder)
            #expect(made.isEmpty && shell.simulator.changes.all.isEmpty && shell.simulator.scripts.all.isEmpty, "help touches nothing")
            let page: [String] = CommandPath(path).subcommands == ["cluster"] ? path + ["cluster"] : path
            try Golden.expect(run.output, equals: "help/\((["slipway"] + page).joined(separator: "-")).txt")
        }
    }

    /// Examples are the indented lines before the usage. A very wide page shows them unwrapped.
    @Test(arguments: commands) func examplesCanBeCopied(_ path: [String]) async throws {
        try await Shell.with { shell in
            var wide = shell
            wide.width = 1000
            let unwrapped: [String] = await wide.run(path + ["--help"]).output.components(separatedBy: "\n")
            let narrow: [String] = await HelpTests.help(path, in: shell).components(separatedBy: "\n")
            for line in unwrapped.prefix(while: { !$0.hasPrefix("USAGE:") }) where line.hasPrefix("  ") {
                #expect(line.count < 80, "\(line)")
                #expect(narrow.contains(line), "\(line)")
            }
        }
    }

    @Test(arguments: commands) func commonOptionsComeLast(_ path: [String]) async throws {
        try await Shell.with { shell in
            let help = await HelpTests.help(path, in: shell)
            guard help.contains("\n  --state <") else { return }
            let last: String = help.components(separatedBy: "\n\n").last ?? ""
            #expect(last.hasPrefix("COMMON OPTIONS:\n"))
            let ofRuns: [String] = path == ["serve", "run"] ? [] : ["timeout", "log-level", "recover", "ssh-key"]
            for option in ["state", "key-file", "passphrase-file", "kms-key"] + ofRuns {
                #expect(last.contains("\n  --\(option) "), "\(option)")
            }
        }
    }

    @Test func firstScreenFitsATerminalAndLeadsToEveryCommand() async throws {
        try await Shell.with { shell in
            let (first, all) = (await shell.run("--help").output, await shell.run("help", "all"))
            // The command and the next prompt take two of the 24 lines.
            #expect(first.count(where: \.isNewline) <= 22 && first.contains("slipway help all"))
            #expect(all.code == 0)
            for words in HelpTests.commands where words.count == 1 { #expect(all.output.contains("\n  \(words[0]) ")) }
            try Golden.expect(all.output, equals: "help/slipway-all.txt")
        }
    }

    @Test func rootListsAllCommands() {
        let verbs = Set(HelpTests.commands.filter { $0.count == 1 }.map { $0[0] })
        #expect(
            verbs == [
                "create", "replace", "set", "edit", "unlock", "update", "rolling-update", "reconcile", "upgrade", "patch", "rotate",
                "clean", "apply", "stop",
                "start", "backup", "restore", "delete", "import", "serve",
                "status", "logs",
                "get", "validate", "plan", "rehearse", "export", "ssh", "load", "login", "state", "completion", "schema", "man",
                "report",
                "version", "init", "doctor", "explain",
            ])
    }

    @Test func helpUsesTheTerminalWidth() async throws {
        try await Shell.with { shell in
            var wide = shell
            wide.width = 120
            let run = await wide.run("create", "cluster", "--help")
            expectFits(run.output, 120)
            #expect(run.output.split(separator: "\n").contains { $0.count > 80 })
        }
    }

    @Test(arguments: [[], ["help"], ["help", "create"]]) func helpHasOtherSpellings(_ arguments: [String])
        async throws
    {
        try await Shell.with { shell in
            let run = await shell.run(arguments)
            let asked = await shell.run(arguments.filter { $0 != "help" } + ["--help"])
            #expect(run.code == 0 && run.output == asked.output && run.messages.isEmpty)
        }
    }

    @Test func versionIsPrinted() async throws {
        try await Shell.with { shell in
            let run = await shell.run("--version")
            #expect(run.code == 0)
            #expect(run.output.wholeMatch(of: /[0-9]+\.[0-9]+\.[0-9]+\n/) != nil)
        }
    }

    @Test(arguments: ["bash", "zsh", "fish"]) func completionScriptsListTheCommands(_ shellName: String) async throws {
        try await Shell.with { shell in
            let run = await shell.run("--generate-completion-script", shellName)
            #expect(run.code == 0)
            for verb in ["create", "update", "delete", "validate", "kubeconfig", "machines"] {
                #expect(run.output.contains(verb), "\(verb)")
            }
        }
    }

    @Test func bashCompletionScriptParses() async throws {
        try await Shell.with { shell in
            let run = await shell.run("--generate-completion-script", "bash")
            let path = try shell.write(run.output, to: "slipway.bash")
            let bash = Process()
            bash.executableURL = URL(fileURLWithPath: "/bin/bash")
            bash.arguments = ["-n", path]
            try await withCheckedThrowingContinuation { (continuation: CheckedContinuation<Void, any Error>) in
                bash.terminationHandler = { _ in continuation.resume() }
                do { try bash.run() } catch { continuation.resume(throwing: error) }
            }
            #expect(bash.terminationStatus == 0)
        }
    }
}
