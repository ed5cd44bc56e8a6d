import ClusterModel
import Foundation
import SimulatedCloud
import SpecFormat
import Testing

@testable import SlipwayCommands

/// A user who sticks to one workflow, and does literally what the hints say.
struct FirstDayUser: Sendable {
    enum Workflow: CaseIterable, Sendable { case file, kops }

    let shell: Shell
    let workflow: Workflow
    let file: String

    static func with(_ workflow: Workflow, _ body: (FirstDayUser) async throws -> Void) async throws {
        try await Shell.with { shell in
            var shell = shell
            shell.width = 120
            let user = FirstDayUser(shell: shell, workflow: workflow, file: "\(shell.folder)/cluster.yaml")
            await shell.expectSuccess("init", "--out", user.file)
            try user.editFile(["assets.source=/mirror", "pools.nodes.instanceType=local.small"])
            try await body(user)
        }
    }

    var creating: [String] { workflow == .file ? applying : ["create", "cluster", "-f", file] }
    var applying: [String] { workflow == .file ? ["apply", "-f", file] : ["reconcile", "cluster", "demo"] }

    func create() async throws { try #require(await run(creating + ["--yes"]).code == 0) }

    func change(_ assignment: String, failingAt call: String? = nil) async throws {
        if workflow == .file { try editFile([assignment]) } else { await run(["set", "cluster", "demo", assignment]) }
        let run = await run(applying + ["--yes"], failingAt: call)
        try #require((run.code == 0) == (call == nil), "\(run)")
    }

    func editFile(_ assignments: [String]) throws {
        let cluster = try SpecDecoder.decode(String(contentsOfFile: file, encoding: .utf8), file: file).get().cluster
        _ = try shell.write(SpecEdit.apply(assignments, to: cluster), to: "cluster.yaml")
    }

    /// Runs a command, and expects that it suggests nothing from the other workflow.
    @discardableResult
    func run(_ arguments: [String], failingAt call: String? = nil) async -> Shell.Run {
        if let call {
            shell.simulator.fail { what, _ in what.contains(call) ? SlipwayError(.failed, doing: "acting", cause: "broken") : nil }
        }
        let run = await shell.run(arguments)
        shell.simulator.fail(nil)
        for command in Self.commands(in: run.output + run.messages) {
            let isForeign = workflow == .file ? Self.hasFileEquivalent(["slipway"] + command) : command.first == "apply"
            #expect(!isForeign, "\(arguments) suggests \(command)")
        }
        return run
    }

    func followHintsUntilHealthy() async throws {
        var advice: String?
        for _ in 1...4 {
            await run(["status"])
            let report = await run(["validate", "cluster", "demo"])
            if report.code == 0 { return }
            // After a remedy has failed, its own error says what to do.
            advice = try await follow(advice ?? report.output)
        }
        Issue.record("the hints didn't lead to a healthy cluster: \(await shell.run("validate", "demo").output)")
    }

    /// Makes the edits in the text, and runs its first command that changes something.
    /// - Returns: the messages of that command, if it failed.
    @discardableResult
    func follow(_ text: String) async throws -> String? {
        let edits = text.matches(of: /set\s+(spec\.\S+)\s+to\s+([\w.]+)/).map { "\($0.1)=\($0.2)" }
        if !edits.isEmpty { try editFile(edits) }
        let changing = Self.commands(in: text).first { !["ssh", "logs", "get", "validate", "status"].contains($0[0]) }
        let command = try #require(changing, "\(text)")
        let run = await run(command.contains("--yes") || command[0] == "set" ? command : command + ["--yes"])
        return run.code == 0 ? nil : run.messages
    }

    /// Returns whether a file and `apply` can do what the command does.
    static func hasFileEquivalent(_ words: [String]) -> Bool {
        guard words.count > 2, words[2] == "cluster" else { return false }
        if ["set", "edit"].contains(words[1]) { return true }
        let selectsMachines = words.contains { ["--machine", "--all", "--role", "--uid"].contains($0) }
        return ["update", "reconcile", "rolling-update"].contains(words[1]) && !selectsMachines
    }

    private static func commands(in text: String) -> [[String]] {
        text.matches(of: /slipway ([^;,()\n]+)/).compactMap { match in
            var words = match.1.split(separator: " ").map(String.init)
            while !words.isEmpty, (try? CachingParser.shared.parse(words)) == nil { words.removeLast() }
            return words.isEmpty ? nil : words
        }
    }
}

enum SuggestedCommands {
    /// Returns the arguments of each Slipway command in the sources' messages, with `demo` for every interpolated value.
    static func inSources() throws -> [[String]] {
        let root = URL(filePath: #filePath).appending(path: "../../../../Sources").standardized
        let paths = try #require(FileManager.default.enumerator(atPath: root.path)).compactMap { $0 as? String }
        return try paths.filter { $0.hasSuffix(".swift") }.flatMap { path -> [[String]] in
            let source = try String(contentsOf: root.appending(path: path), encoding: .utf8)
            return source.components(separatedBy: "slipway: \"").dropFirst().map { rest in
                let line = rest.prefix { $0 != "\n" }.replacing(/\\\([^()]*\)/, with: "demo")
                return line.prefix { $0 != "\"" }.split(separator: " ").map(String.init)
            }
        }
    }
}
