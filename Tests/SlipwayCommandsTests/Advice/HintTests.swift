import ArgumentParser
import ClusterModel
import Foundation
import SimulatedCloud
import Testing

@testable import SlipwayCommands

/// A printed command must address the same cluster as the command that printed it.
@Suite struct HintTests {
    private let invocation = Invocation(["update", "cluster", "-f", "a.yaml", "--file=b c.yaml", "--state=it's", "--key-file", "k"])

    /// Returns the arguments of the first command in the text that begins like this and ends its line.
    private func command(_ beginning: String, in text: String) throws -> [String] {
        let start = try #require(text.range(of: "slipway \(beginning)"), "\(text)")
        return try #require(Manual.commandLines(String(text[start.lowerBound...])).first)
    }

    private static let cases: [(Advice, String)] = [
        ("run: \(slipway: "update cluster demo --yes")", "run: slipway update cluster demo --yes FILES STORE"),
        ("see \(slipway: "get pools demo"), or \(slipway: "get versions")", "see slipway get pools demo STORE, or slipway get versions"),
        ("\(slipway: "ssh demo m -- journalctl -u etcd"); then wait", "slipway ssh demo m STORE -- journalctl -u etcd; then wait"),
        ("\(slipway: "validate cluster demo") says why", "slipway validate cluster demo STORE says why"),
        ("start one: \(slipway: "serve demo --yes")", "start one: slipway serve demo --yes STORE"),
        ("\(slipway: "validate demo")", "slipway validate demo STORE"),
        ("\(slipway: "validate hosts -f FILE")", "slipway validate hosts FILES STORE"),
        ("\(slipway: "replace -f -") < edits", "slipway replace -f - STORE < edits"),
        ("\(slipway: "rolling-update cluster demo", isPreparation: true)", "slipway rolling-update cluster demo STORE"),
        // The wording decides nothing.
        ("roll it first: \(slipway: "rolling-update cluster demo")", "roll it first: slipway rolling-update cluster demo FILES STORE"),
        (
            "\(slipway: "set cluster demo \("a=[b, c]") d=1"), then \(slipway: "update cluster demo")",
            "slipway set cluster demo 'a=[b, c]' d=1 STORE, then slipway update cluster demo STORE"
        ),
        ("\(slipway: "get clusters --state other")", "slipway get clusters --state other --key-file k"),
        ("\(command: "kubectl get clusters"), not slipway get clusters", "kubectl get clusters, not slipway get clusters"),
    ]

    @Test(arguments: cases) func optionsAreAddedOnceWhereTheyParse(_ advice: Advice, _ expected: String) {
        let completed = expected.replacing("FILES", with: "-f a.yaml -f 'b c.yaml'")
            .replacing("STORE", with: "--state \("it's".shellQuoted) --key-file k")
        #expect(invocation.complete(advice).text == completed)
        #expect(invocation.complete(invocation.complete(advice)).text == completed)
        #expect(Invocation(["update", "cluster", "demo"]).complete(advice) == advice)
    }

    @Test func fileOfARecoveryIsOnlySuggestedForAnotherRecovery() {
        let recovery = Invocation(["update", "cluster", "demo", "--recover", "-f", "old.yaml"])
        let advice: Advice = "\(slipway: "update cluster demo --yes"), or \(slipway: "get spec demo")"
        #expect(recovery.complete(advice).text == "slipway update cluster demo --yes -f old.yaml --recover, or slipway get spec demo")
    }

    @Test func everyCommandWithAStoreGetsItsOptions() {
        let options = "--state s --key-file k --passphrase-file p --kms-key alias/a"
        let invocation = Invocation(["status"] + options.split(separator: " ").map(String.init))
        let commands = DeclaredCommand.all.filter { $0.command.configuration.subcommands.isEmpty }
        #expect(commands.count > 50)
        for declared in commands {
            let text: Advice = "\(slipway: ShellCommand(declared.words))"
            let hasStore = Mirror(reflecting: declared.command.init()).children.contains { $0.label == "_store" }
            #expect(invocation.complete(text) == (hasStore ? "\(text) \(options)" : text))
        }
    }

    @Test(arguments: [false, true]) func quotedTextIsLeftAlone(_ isJSON: Bool) {
        var (console, text) = Console.capturing(width: 120)
        console.invocation = Invocation(["status", "--state", "s"])
        if isJSON { console.json = JSONLines() }
        let quoted = "slipway get pools demo"
        console.say(SlipwayError(.failed, doing: "waiting", cause: quoted, hint: "\(slipway: "status demo")", log: [quoted]))
        console.quote(quoted)
        let event = RunEvent(time: Date(), elapsed: 1, kind: .stepFailed, message: quoted)
        EventLines(console: console, json: isJSON).show(event)
        #expect(text.all.contains("slipway status demo --state s") && text.all.ranges(of: "--state").count == 1, "\(text.all)")
    }

    @Test func pastedCommandsLeaveANamesakeAlone() async throws {
        try await Shell.withCluster { original in
            // The cluster's store and key are no longer the defaults, and the default store gets a cluster of the same name.
            var shell = original
            shell.environment["SLIPWAY_STATE"] = "\(shell.folder)/decoy"
            shell.environment["SLIPWAY_KEY_FILE"] = "\(shell.folder)/decoy-key"
            var elsewhere = Shell(folder: shell.folder, simulator: Simulator(), clock: shell.clock)
            elsewhere.environment = shell.environment
            await elsewhere.expectSuccess("create", "cluster", "demo", "-f", try shell.write(UsageTests.spec, to: "decoy.yaml"))
            let decoy = await shell.run("state", "pull", "demo").output
            let store = ["--state", "\(shell.folder)/state", "--key-file", "\(shell.folder)/key"]
            func follow(_ beginning: String, in text: String, adding more: [String] = []) async throws {
                let run = await shell.run(try command(beginning, in: text) + more)
                #expect(run.code == 0, "\(run.messages)")
            }

            let spec = await original.run("get", "spec", "demo").output
            let file = try shell.write(spec.replacing("deletionProtection: false", with: "deletionProtection: true"), to: "new spec.yaml")
            shell.simulator.machine("demo-nodes-a-1") { $0.record.status = .stopped }
            for arguments in [["validate", "cluster", "demo"], ["status", "demo"]] {
                for format in ["table", "json"] {
                    let output = await shell.run(arguments + store + ["-o", format]).output
                    let commands = output.ranges(of: "slipway ").count - output.ranges(of: "slipway get versions").count
                    #expect(commands > 0 && output.ranges(of: store.joined(separator: " ")).count == commands, "\(output)")
                }
            }
            try await follow("update", in: await shell.run(["plan", "cluster", "-f", file] + store).messages)
            #expect(await original.run("get", "spec", "demo").output.contains("deletionProtection: true"))

            try await follow("set", in: await shell.run(["delete", "cluster", "demo", "--yes"] + store).messages)
            let set = await shell.run(["set", "cluster", "demo", "pools.nodes.count=2"] + store)
            try await follow("update", in: set.messages, adding: ["--yes"])
            #expect(await original.run("get", "machines", "demo").output.contains("demo-nodes-a-2"))
            #expect(await shell.run("state", "pull", "demo").output == decoy)
        }
    }
}
