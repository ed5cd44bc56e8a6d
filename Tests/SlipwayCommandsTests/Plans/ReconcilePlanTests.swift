import ClusterModel
import Foundation
import SimulatedCloud
import Testing

/// The recipe of the CI guide.
@Suite struct ReconcilePlanTests {
    private func resizedSpec(_ shell: Shell) async throws -> String {
        let spec = await shell.run("get", "spec", "demo").output
        return try shell.write(
            spec.replacing(/name: nodes\n(.*\n)*?      instanceType: local.small/) {
                "\($0.0)".replacing("local.small", with: "local.medium")
            }, to: "demo.yaml")
    }

    @Test func savedPlanRollsTheMachines() async throws {
        try await Shell.withCluster { shell in
            let (spec, file) = (try await resizedSpec(shell), "\(shell.folder)/demo.plan")
            let plan = ["plan", "cluster", "-f", spec, "--reconcile", "--detailed-exit-code"]
            let planned = await shell.run(plan + ["--out", file])
            #expect(planned.code == 2 && planned.output.contains("drain and delete: demo-nodes-a-1"), "\(planned)")
            #expect(await shell.run("apply", file).output.contains("drain and delete: demo-nodes-a-1"))
            await shell.expectSuccess("apply", file, "--yes")
            #expect(shell.simulator.with { $0.machines["demo-nodes-a-2"]?.record.instanceType } == "local.medium")
            #expect(await shell.run(plan).code == 0)
            let again = await shell.run("apply", file, "--yes")
            #expect(again.code == 0 && again.messages.contains("this plan has already been applied"), "\(again)")
        }
    }

    @Test func reconcileAppliesAFileAndOutdatesThePlan() async throws {
        try await Shell.withCluster { shell in
            let (spec, file) = (try await resizedSpec(shell), "\(shell.folder)/demo.plan")
            let plan = ["plan", "cluster", "-f", spec, "--reconcile", "--drain-timeout", "1m", "--delete-emptydir-data"]
            let options = "-f \(spec) --drain-timeout 1m --delete-emptydir-data"
            let preview = await shell.run(plan)
            #expect((preview.output + preview.messages).contains("slipway reconcile cluster demo \(options) --yes"), "\(preview)")
            #expect(await shell.run(plan + ["--out", file]).code == 0)
            await shell.expectSuccess("reconcile", "cluster", "-f", spec, "--yes")
            #expect(shell.simulator.with { $0.machines["demo-nodes-a-2"]?.record.instanceType } == "local.medium")
            let stale = await shell.run("apply", file, "--yes")
            let text = stale.messages.replacing(/\s+/, with: " ")
            #expect(stale.code == 77 && text.contains("the stored spec has changed since the plan was created"), "\(stale)")
            #expect(text.contains("slipway plan cluster demo \(options) --reconcile --out FILE"), "\(stale)")
        }
    }

    @Test func repairAndRollReadAsOnePlan() async throws {
        try await Shell.withCluster { shell in
            let spec = try await resizedSpec(shell)
            shell.simulator.machine("demo-nodes-a-1") { $0.record.status = .stopped }
            let run = await shell.run("reconcile", "cluster", "-f", spec, "--yes")
            let text = run.messages.replacing(/\s+/, with: " ")
            #expect(run.code == 0 && !text.contains("Plan to") && text.contains("Plan for a rolling update"), "\(run)")
            #expect(text.components(separatedBy: "finished:").count == 2, "\(run)")
            #expect(!text.contains("slipway rolling-update"), "\(run)")
        }
    }

    @Test func fileThatMatchesTheMachinesDiscardsPendingChanges() async throws {
        try await Shell.withCluster { shell in
            let original = await shell.run("get", "spec", "demo").output
            await shell.expectSuccess("set", "cluster", "demo", "pools.nodes.instanceType=local.medium")
            #expect(await shell.run("status", "demo").output.contains("local.small (spec: local.medium)"))
            await shell.expectSuccess("set", "cluster", "demo", "pools.nodes.count=2")
            await shell.expectSuccess("reconcile", "cluster", "-f", try shell.write(original, to: "demo.yaml"), "--yes")
            #expect(await shell.run("get", "spec", "demo").output == original)
        }
    }

    @Test(arguments: [["--reconcile"], []]) func finishedPlanDoesNotUndoALaterChange(_ scope: [String]) async throws {
        try await Shell.withCluster { shell in
            let unprotected = try shell.write(await shell.run("get", "spec", "demo").output, to: "off.yaml")
            await shell.expectSuccess("set", "cluster", "demo", "deletionProtection=true")
            let protected = try shell.write(await shell.run("get", "spec", "demo").output, to: "on.yaml")
            let (first, second) = ("\(shell.folder)/first.plan", "\(shell.folder)/second.plan")
            #expect(await shell.run(["plan", "cluster", "-f", unprotected, "--out", first] + scope).code == 0)
            let applied = await shell.run("apply", first, "--yes")
            #expect(applied.code == 0 && applied.messages.contains("spec.deletionProtection: true -> false"), "\(applied)")
            #expect(await shell.run(["plan", "cluster", "-f", protected, "--out", second] + scope).code == 0)
            await shell.expectSuccess("apply", second, "--yes")
            let again = await shell.run("apply", first, "--yes")
            let text = again.messages.replacing(/\s+/, with: " ")
            #expect(again.code == 77 && text.contains("the plan has already been applied"), "\(again)")
            #expect(text.contains("since then: spec.deletionProtection: false -> true"), "\(again)")
            #expect(await shell.run("get", "spec", "demo").output.contains("deletionProtection: true"))
        }
    }

    @Test func newClusterIsCreated() async throws {
        try await Shell.with { shell in
            let spec = try shell.write(UsageTests.spec.replacing("count: 3", with: "count: 1"), to: "demo.yaml")
            let file = "\(shell.folder)/demo.plan"
            let planned = await shell.run("plan", "cluster", "-f", spec, "--create", "--reconcile", "--out", file)
            #expect(planned.code == 0 && planned.output.hasPrefix("Plan to create cluster demo"), "\(planned)")
            await shell.expectSuccess("apply", file, "--yes")
            await shell.expectSuccess("validate", "cluster", "demo")
        }
    }
}
