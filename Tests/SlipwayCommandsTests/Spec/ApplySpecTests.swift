import ClusterModel
import SimulatedCloud
import Testing

@Suite struct ApplySpecTests {
    @Test(arguments: [["apply"], ["reconcile", "--create"]]) func oneCommandPreviewsCreatesAndThenRests(_ verb: [String]) async throws {
        try await Shell.with { shell in
            let command = verb + ["-f", try shell.write(UsageTests.spec, to: "cluster.yaml")]
            #expect(await shell.run(command + ["--detailed-exit-code"]).code == 2)
            #expect(shell.simulator.changes.all.isEmpty)

            _ = try shell.write(UsageTests.spec.replacing("count: 3", with: "count: 1"), to: "cluster.yaml")
            #expect(await shell.run(command + ["--yes"]).code == 0)
            #expect(await shell.run("get", "machines").output.matches(of: /running/).count == 2)
            #expect(shell.exists("kube/config"))

            let again = await shell.run(command + ["--yes"])
            #expect(again.code == 0 && again.messages.contains("no changes"), "\(again)")
        }
    }

    @Test(arguments: [CloudProvider.local, .aws, .hosts]) func changedFileResizesAndUpgrades(on provider: CloudProvider) async throws {
        let cluster = MatrixCluster(provider: provider, controlPlaneCount: 1)
        try await cluster.withCopy { shell in
            let (old, new) = ("\(MatrixCluster.releases[0])", "\(MatrixCluster.releases[1])")
            let stored = await shell.run("get", "spec", "demo").output
            var text = stored.replacing(old, with: new)
            if provider != .hosts { text.replace(cluster.sizes.small, with: cluster.sizes.large) }
            let file = try shell.write(text, to: "cluster.yaml")
            await shell.expectSuccess("apply", "-f", file)
            #expect(await shell.run("get", "spec", "demo").output == stored)

            await shell.expectSuccess("apply", "-f", file, "--yes")
            let machines = shell.simulator.with { Array($0.machines.values) }
            #expect(Set(machines.map(\.kubeletRelease)) == [new])
            if provider != .hosts { #expect(Set(machines.map(\.record.instanceType)) == [cluster.sizes.large]) }
            await shell.expectSuccess("validate", "-f", file)
        }
    }

    @Test func workerThatAnUpgradeAddsGetsTheNewReleaseAtOnce() async throws {
        try await MatrixCluster(provider: .local, controlPlaneCount: 1).withCopy { shell in
            let stored = await shell.run("get", "spec", "demo").output
            let upgraded = stored.replacing("\(MatrixCluster.releases[0])", with: "\(MatrixCluster.releases[1])")
            let file = try shell.write(upgraded.replacing("count: 3", with: "count: 4"), to: "cluster.yaml")
            #expect(await shell.run("apply", "-f", file).output.contains("4 machines in pool nodes"))
            await shell.expectSuccess("apply", "-f", file, "--yes")
            let workers = shell.simulator.with { $0.machines.keys.filter { $0.contains("nodes") }.sorted() }
            #expect(workers == (4...7).map { "demo-nodes-a-\($0)" })
        }
    }

    /// One plan has the pods that the cluster loses, before the table and again in its summary.
    @Test func lossesStandOutAndTheSummaryRepeatsThem() async throws {
        let cluster = MatrixCluster(provider: .local, controlPlaneCount: 1)
        try await cluster.withCopy { shell in
            shell.simulator.network(try shell.uid) { network in
                network.deploy(Simulator.Workload("blog", replicas: 1), on: ["demo-nodes-a-1"])
                network.deploy("cache", replicas: 2, usesEmptyDir: true)
            }
            let preview = await shell.run("apply", "-f", try shell.write(cluster.spec(.size), to: "cluster.yaml"))
            try Golden.expect(shell.stable(preview.output), equals: "plans/losses.txt")
            let saved = await shell.run(
                "plan", "cluster", "-f", "\(shell.folder)/cluster.yaml", "--reconcile", "--out", "\(shell.folder)/plan")
            for run in [preview, saved] { #expect(run.messages.contains("allow them with --delete-emptydir-data"), "\(run)") }
        }
    }

    @Test func stoppedClusterGetsOnePlanAndOneResult() async throws {
        let cluster = MatrixCluster(provider: .local, controlPlaneCount: 1)
        try await cluster.withCopy { shell in
            try await shell.require("stop --yes")
            let run = await shell.run("apply", "-f", try shell.write(cluster.spec(.fewer), to: "cluster.yaml"), "--yes")
            let lines = shell.stable(run.messages).split(separator: "\n", omittingEmptySubsequences: false)
            let withoutProgress = lines.filter { $0.prefixMatch(of: /\d\d:\d\d/) == nil }
            try Golden.expect(withoutProgress.joined(separator: "\n"), equals: "plans/stopped-and-smaller.txt")
        }
    }

    @Test func specAndPlanAreNotMixedUp() async throws {
        try await Shell.with { shell in
            let file = try shell.write(UsageTests.spec, to: "cluster.yaml")
            let run = await shell.run("apply", file, "--yes")
            #expect(run.code == 64 && run.messages.contains("slipway apply -f \(file)"), "\(run)")
            for words in [[], ["a.plan", "-f", file], ["a.plan", "--delete-volumes"], ["a.plan", "--interactive"]] {
                #expect(await shell.run(["apply"] + words).code == 64)
            }
        }
    }

    @Test func fileThatOnlyUndoesAStoredEditIsAChange() async throws {
        try await Shell.withCluster { shell in
            let file = try shell.write(await shell.run("get", "spec", "demo").output, to: "cluster.yaml")
            try await shell.require("set deletionProtection=true")
            #expect(await shell.run("apply", "-f", file, "--detailed-exit-code").code == 2)
            #expect(await shell.run("apply", "-f", file, "--yes").messages.hasSuffix("stored its spec\n"))
            let settled = await shell.run("apply", "-f", file, "--detailed-exit-code", "-o", "json")
            #expect(settled.code == 0 && settled.output.contains(#""steps""#), "\(settled)")
        }
    }
}
