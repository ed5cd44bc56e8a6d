import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import Testing

@testable import SlipwayCommands

/// Advice must lead to a healthy cluster in the user's own workflow, and the next command of that workflow must not undo it.
@Suite struct WorkflowTests {
    struct Trouble: Sendable, CustomTestStringConvertible {
        var testDescription: String
        var cause: @Sendable (FirstDayUser) async throws -> Void
    }

    private static let worker = "demo-nodes-a-1"

    private static let troubles: [Trouble] = [
        Trouble(testDescription: "a worker is off") { $0.shell.simulator.machine(worker) { $0.record.status = .stopped } },
        Trouble(testDescription: "a worker is gone") { $0.shell.simulator.with { $0.machines[worker] = nil } },
        Trouble(testDescription: "a kubelet has failed") { $0.shell.simulator.machine(worker) { $0.services[.kubelet] = .failed } },
        Trouble(testDescription: "a worker hangs") { $0.shell.simulator.machine(worker) { $0.hangs = true } },
        Trouble(testDescription: "a route is missing") { user in
            user.shell.simulator.network(try user.shell.uid) { $0.routes = [:] }
        },
        Trouble(testDescription: "a scale-up failed") { try await $0.change("pools.nodes.count=3", failingAt: "createMachine") },
        Trouble(testDescription: "a resize failed") { user in
            try await user.change("pools.nodes.instanceType=local.medium", failingAt: "deleteMachine")
        },
    ]

    @Test(arguments: troubles, FirstDayUser.Workflow.allCases)
    func hintsLeadToAHealthyCluster(_ trouble: Trouble, _ workflow: FirstDayUser.Workflow) async throws {
        try await FirstDayUser.with(workflow) { user in
            try await user.create()
            try await trouble.cause(user)
            try await user.followHintsUntilHealthy()
            #expect(await user.shell.run(user.applying + ["--detailed-exit-code"]).code == 0)
        }
    }

    @Test(arguments: FirstDayUser.Workflow.allCases, [nil, "createMachine", ": deliver"])
    func hintsFinishAFirstRun(_ workflow: FirstDayUser.Workflow, failingAt call: String?) async throws {
        try await FirstDayUser.with(workflow) { user in
            if let call { await user.run(user.creating + ["--yes"], failingAt: call) } else { await user.run(user.creating) }
            try await user.followHintsUntilHealthy()
        }
    }

    @Test(arguments: FirstDayUser.Workflow.allCases) func hintsLiftTheDeletionProtection(_ workflow: FirstDayUser.Workflow) async throws {
        try await FirstDayUser.with(workflow) { user in
            try await user.create()
            try await user.change("deletionProtection=true")
            let refused = await user.run(["delete", "cluster", "demo", "--yes"])
            try await user.follow(refused.messages)
            #expect(await user.run(["delete", "cluster", "demo", "--yes"]).code == 0)
        }
    }

    /// This covers the messages that no situation above prints, and those that are added later.
    @Test func everySuggestedCommandHasAPlaceInTheFileWorkflow() throws {
        let workflow = FileWorkflow(typed: ["cluster.yaml"], namesRelease: true)
        let commands = try SuggestedCommands.inSources()
        #expect(commands.count > 200)
        for words in commands {
            let rewritten = workflow.rewrite("\(slipway: ShellCommand(words))", keepsPreparations: false)
            for command in rewritten.commands { #expect(!FirstDayUser.hasFileEquivalent(command.words), "\(words)") }
        }
    }

    @Test func runsHaveTheVerbThatWasTyped() async throws {
        try await FirstDayUser.with(.file) { user in
            try await user.create()
            try user.editFile(["pools.nodes.count=2"])
            for command in [user.applying, ["delete", "machine", "demo", Self.worker], ["create", "pool", "demo", "batch"]] {
                try await user.shell.clock.context.sleep(.seconds(1))
                #expect(await user.shell.run(command + ["--yes"]).code == 0)
            }
            let runs = try JSONDecoder().decode(
                JSONValue.self, from: Data(await user.shell.run("get", "runs", "demo", "-o", "json").output.utf8))
            #expect(runs["runs"]?.elements.map { $0["command"]?.text } == ["apply", "apply", "delete-machine", "create-pool"])
            #expect(await !user.shell.run("status").output.contains("reconcile"))
        }
    }

    @Test func failedFirstApplyIsListedAsUnfinished() async throws {
        try await FirstDayUser.with(.file) { user in
            await user.run(user.creating + ["--yes"], failingAt: "\(Self.worker): deliver")
            #expect(await user.shell.run("get", "clusters").output.contains("unfinished"))
        }
    }

    @Test(arguments: [
        ["set", "cluster", "demo", "pools.nodes.count=2"], ["edit", "cluster", "demo"],
        ["create", "pool", "demo", "batch", "--count", "1", "--yes"],
    ])
    func changeOutsideTheFileWarnsAndKeepsItsOwnHints(_ command: [String]) async throws {
        for workflow in FirstDayUser.Workflow.allCases {
            try await FirstDayUser.with(workflow) { user in
                try await user.create()
                var shell = user.shell
                shell.environment["EDITOR"] = "sed -i 's/deletionProtection: false/deletionProtection: true/'"
                let run = await shell.run(command)
                #expect(run.code == 0 && run.messages.contains("demo is applied from") == (workflow == .file), "\(run)")

                // The file would undo the change, so it is no remedy until it is applied again.
                shell.simulator.machine(Self.worker) { $0.record.status = .stopped }
                #expect(await shell.run("validate", "demo").output.contains("slipway update cluster demo --yes"))
                await shell.expectSuccess("apply", "-f", user.file, "--yes")
                shell.simulator.machine(Self.worker) { $0.record.status = .stopped }
                #expect(await shell.run("validate", "demo").output.contains("slipway apply -f \(user.file) --yes"))
            }
        }
    }

    @Test func loadingAnImageIsNoChangeToTheFile() async throws {
        try await FirstDayUser.with(.file) { user in
            try await user.create()
            let run = await user.run(try user.shell.loadArguments(for: "web:1") + ["--yes"])
            #expect(run.code == 0 && !run.messages.contains("undo"), "\(run)")
            user.shell.simulator.machine(Self.worker) { $0.record.status = .stopped }
            try await user.followHintsUntilHealthy()
        }
    }

    @Test func hintNeverAppliesUnseenEditsOrAMissingFile() async throws {
        try await FirstDayUser.with(.file) { user in
            try await user.create()
            user.shell.simulator.machine(Self.worker) { $0.record.status = .stopped }
            try user.editFile(["pools.nodes.count=0"])
            #expect(await user.run(["validate", "demo"]).output.contains("slipway apply -f \(user.file)\n"))
            try user.shell.remove("cluster.yaml")
            #expect(await user.run(["validate", "demo"]).output.contains("slipway apply -f FILE\n"))
        }
    }

    @Test func hintsHaveOneCompleteCommand() {
        let workflow = FileWorkflow(typed: ["base.yaml", "prod.yaml"], namesRelease: false)
        let apply = "slipway apply -f base.yaml -f prod.yaml --yes"
        let twice: Advice =
            "finish: \(slipway: "reconcile cluster demo --yes"); if it remains, run: \(slipway: "update cluster demo --yes")"
        #expect(workflow.rewrite(twice, keepsPreparations: false).text == "finish: \(apply)")
        let edit: Advice = "\(slipway: "set cluster demo deletionProtection=false backups=")"
        let expected = "in prod.yaml, set spec.deletionProtection to false and remove spec.backups, then run: \(apply)"
        #expect(workflow.rewrite(edit, keepsPreparations: false).text == expected)
    }

    @Test func planSuggestsOnlyWhatItShowed() async throws {
        try await FirstDayUser.with(.file) { user in
            try await user.create()
            try user.editFile(["pools.nodes.count=2"])
            let run = await user.shell.run("plan", "cluster", "-f", user.file)
            #expect(run.messages.contains("slipway update cluster demo -f \(user.file) --yes"), "\(run)")
        }
    }
}
