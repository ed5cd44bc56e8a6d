import ClusterModel
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

/// Plants secret files, and searches every output and stored file for them.
@Suite struct SecretFileTests {
    private static let path = "/etc/app/token"
    private static let tokens = ["first-7f3a9c1e5b2d8046-planted", "second-c04e61b7a9f3d285-planted", "third-95d1e8b3c7a0f642-planted"]
    private static let base = """
        apiVersion: slipway.dev/v1alpha1
        kind: Cluster
        metadata: {name: demo}
        spec: {cloud: {provider: local}, assets: {source: /mirror}}

        """
    private static let forms: [Data] = tokens.flatMap { token in
        SecretEncodings.of(Array(token.utf8)) + [Data(SimulatedFile(token).sha256.prefix(16).utf8)]
    }

    /// Returns the options for a spec whose nodes have this token.
    private func spec(_ shell: Shell, token: Int, more: String = "") throws -> [String] {
        _ = try shell.write(Self.tokens[token], to: "token")
        let later = "spec: {nodeDefaults: {files: [{path: \(Self.path), source: token, secret: true}]\(more)}}"
        return ["-f", try shell.write(Self.base, to: "base.yaml"), "-f", try shell.write(later, to: "later.yaml")]
    }

    private func expectClean(_ data: Data, _ place: String) {
        #expect(!Self.forms.contains { data.range(of: $0) != nil }, "a secret is in \(place)")
    }

    @discardableResult
    private func run(_ shell: Shell, _ arguments: [String], code: Int32 = 0) async throws -> String {
        let run = await shell.run(arguments)
        try #require(run.code == code, "\(arguments): \(run)")
        expectClean(Data((run.output + run.messages).utf8), "the output of \(arguments)")
        return run.output + run.messages
    }

    private func expectCleanFiles(_ shell: Shell) throws {
        for path in try FileManager.default.subpathsOfDirectory(atPath: shell.folder) where path != "token" {
            expectClean(FileManager.default.contents(atPath: "\(shell.folder)/\(path)") ?? Data(), path)
        }
    }

    private func nodesHave(_ token: Int, _ shell: Shell) -> Bool {
        let wanted = SimulatedFile(Self.tokens[token])
        return shell.simulator.with { !$0.machines.isEmpty && $0.machines.values.allSatisfy { $0.files[Self.path] == wanted } }
    }

    /// Returns the tokens that the cluster's secrets have.
    private func stored(_ shell: Shell) async throws -> [Int] {
        let values = Array((try await shell.stateStore.readSecrets("demo") ?? [:]).values)
        return Self.tokens.indices.filter { values.contains(Secret(Self.tokens[$0])) }
    }

    @Test func contentReachesOnlyTheNodesAndTheSecrets() async throws {
        try await Shell.with { shell in
            let (create, update, plan) = (["create", "cluster"], ["update", "cluster", "demo"], "\(shell.folder)/demo.plan")
            try await run(shell, create + spec(shell, token: 0) + ["--dry-run", "-o", "json"])
            try await run(shell, create + spec(shell, token: 0))
            #expect(try await stored(shell) == [])
            #expect(try await run(shell, update + ["--yes"], code: 65).contains(Self.path))
            try await run(shell, create + spec(shell, token: 0) + ["--yes"])
            #expect(nodesHave(0, shell))
            try await run(shell, update + spec(shell, token: 0) + ["--detailed-exit-code"])

            // Only the JSON has the version.
            let printed = await shell.run("get", "spec", "demo", "-o", "json").output
            for text in [printed, await shell.run("get", "spec", "demo").output] {
                #expect(try await run(shell, ["replace", "-f", shell.write(text, to: "printed.yaml")]).contains("no changes"))
            }

            try await run(shell, ["plan", "cluster", "--out", plan, "--detailed-exit-code"] + spec(shell, token: 1), code: 2)
            #expect(try await stored(shell) == [0])
            try FileManager.default.removeItem(atPath: "\(shell.folder)/token")
            try await run(shell, ["apply", plan, "--yes"])
            #expect(nodesHave(1, shell))
            #expect(try await stored(shell) == [1])
            let stale = try shell.write(printed, to: "printed.yaml")
            #expect(try await run(shell, ["replace", "-f", stale], code: 65).contains("secretVersion"))

            try FileManager.default.removeItem(atPath: "\(shell.folder)/state/demo/secrets.enc")
            try await run(shell, update + ["--recover", "--yes"])
            #expect(try await stored(shell).contains(1))

            try await run(shell, ["backup", "cluster", "demo"])
            try await run(shell, ["state", "pull", "demo"])
            _ = try await shell.report()

            let failure = try await run(shell, update + spec(shell, token: 2, more: ", setupScript: 'false'") + ["--yes"], code: 1)
            #expect(failure.contains("setup.log") && nodesHave(1, shell), "\(failure)")

            try await run(shell, update + ["-f", "\(shell.folder)/base.yaml", "--yes"])
            #expect(try await stored(shell) == [])
            try expectCleanFiles(shell)
        }
    }

    @Test func aSavedPlanCreatesTheClusterAndABackupCopiesIt() async throws {
        try await Shell.with { shell in
            let plan = "\(shell.folder)/demo.plan"
            try await run(shell, ["plan", "cluster", "--create", "--out", plan] + spec(shell, token: 0))
            #expect(try await stored(shell) == [])
            try await run(shell, ["apply", plan, "--yes"])
            try await run(shell, ["backup", "cluster", "demo"])
            try await run(shell, ["restore", "cluster", "copy", "--from", "demo", "--yes"])
            #expect(shell.simulator.with { $0.machines.count } == 4 && nodesHave(0, shell))
            try expectCleanFiles(shell)
        }
    }

    @Test func aReconcilePlanCarriesANewFile() async throws {
        try await Shell.with { shell in
            let plan = "\(shell.folder)/demo.plan"
            try await run(shell, ["create", "cluster", "-f", shell.write(Self.base, to: "base.yaml"), "--yes"])
            try await run(shell, ["plan", "cluster", "--reconcile", "--out", plan] + spec(shell, token: 0))
            try FileManager.default.removeItem(atPath: "\(shell.folder)/token")
            try await run(shell, ["apply", plan, "--yes"])
            #expect(nodesHave(0, shell))
            #expect(try await run(shell, ["apply", plan, "--yes"]).contains("already been applied"))
            try expectCleanFiles(shell)
        }
    }

    @Test func terraformGetsOnlyTheEntry() async throws {
        try await Shell.with { shell in
            let aws = "spec: {cloud: {provider: aws}, access: {api: [10.0.0.0/8], ssh: [10.0.0.0/8]}, controlPlane: {zones: [us-east-1a]}}"
            let files = try spec(shell, token: 0) + ["-f", shell.write(aws, to: "aws.yaml"), "-f", "-"]
            let arguments = ["plan", "cluster", "--target", "terraform", "--out", "\(shell.folder)/network"] + files
            let run = await shell.run(arguments, input: "spec: {assets: null}")
            try #require(run.code == 0, "\(run)")
            #expect(try String(contentsOfFile: "\(shell.folder)/network/main.tf", encoding: .utf8).contains(Self.path))
            try expectCleanFiles(shell)
        }
    }

    @Test(arguments: [
        ("content: TOKEN, mode: '0644'", "every user"), ("content: TOKEN, mdoe: 1", "unknown key"), ("content: TOKEN, [", "later.yaml:"),
        ("content: ''", "is empty"), ("content: TOKEN, secretVersion: 1", "not a version"),
    ]) func errorsDoNotQuoteTheContent(_ fields: String, _ words: String) async throws {
        try await Shell.with { shell in
            var shell = shell
            shell.width = 200
            let later = "spec: {controlPlane: {files: [{path: /etc/a, secret: true, \(fields.replacing("TOKEN", with: Self.tokens[0]))}]}}"
            let files = ["-f", try shell.write(Self.base, to: "base.yaml"), "-f", try shell.write(later, to: "later.yaml")]
            #expect(try await run(shell, ["validate", "spec"] + files, code: 65).contains(words))
        }
    }
}
