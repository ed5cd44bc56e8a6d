import Bootstrap
import ClusterModel
import SimulatedCloud
import Testing

@Suite struct NodeSettingsTests {
    private func setupRuns(_ shell: Shell) -> [[String]] {
        shell.simulator.with {
            $0.machines.filter { $0.value.record.role == .worker }.sorted { $0.key < $1.key }.map { $0.value.setupRuns ?? [] }
        }
    }

    private func flat(_ text: String) -> String { text.split(whereSeparator: \.isWhitespace).joined(separator: " ") }

    @Test(arguments: [CloudProvider.local, .aws, .hosts])
    func changeIsPlannedAppliedAndRemoved(provider: CloudProvider) async throws {
        try await MatrixCluster(provider: provider, controlPlaneCount: 3).withCopy { shell in
            let settings = [
                "components.apiServer.flags.event-ttl": "2h", "pools.nodes.kubelet.maxPods": "200", "pools.nodes.setupScript": "date",
                "pools.nodes.files": "[{path: /etc/app.conf, content: hunter2}]",
            ]
            #expect(await shell.run(["set", "cluster", "demo"] + settings.map { "\($0)=\($1)" }).code == 0)
            let plan = flat(await shell.run("update", "cluster", "demo").output)
            #expect(plan.contains("set apiServer.flags.event-ttl to 2h; restarts kube-apiserver") && !plan.contains("hunter2"), "\(plan)")
            #expect(
                plan.contains("add file /etc/app.conf, set kubelet.maxPods to 200, add setupScript; runs setupScript; restarts kubelet"))
            #expect(plan.contains("other services restart too if their files have changed"), "\(plan)")
            #expect(await shell.run("update", "cluster", "demo", "--yes").code == 0)
            #expect(await shell.run("update", "cluster", "demo", "--detailed-exit-code").code == 0)

            await shell.run("set", "cluster", "demo", "pools.nodes.kubelet.maxPods=150")
            #expect(await shell.run("update", "cluster", "demo", "--yes").code == 0)
            #expect(setupRuns(shell) == [["date"], ["date"], ["date"]])
            #expect(shell.simulator.with { $0.machines.values.count { $0.files["/etc/app.conf"] != nil } } == 3)

            #expect(await shell.run(["set", "cluster", "demo"] + settings.keys.map { "\($0)=" }).code == 0)
            let removal = await shell.run("update", "cluster", "demo", "--yes")
            #expect(removal.code == 0 && flat(removal.output + removal.messages).contains("remove file /etc/app.conf"), "\(removal)")
            #expect(shell.simulator.with { $0.machines.values.allSatisfy { $0.settingsSummary == nil } })
            #expect(shell.simulator.with { $0.machines.values.allSatisfy { $0.files["/etc/app.conf"] == nil } })
        }
    }

    @Test func failureStaysOnOneWorkerAndIsUndone() async throws {
        try await MatrixCluster(provider: .local, controlPlaneCount: 1).withCopy { shell in
            await shell.run("set", "cluster", "demo", "pools.nodes.setupScript=date")
            #expect(await shell.run("update", "cluster", "demo", "--yes").code == 0)
            await shell.run("set", "cluster", "demo", "pools.nodes.setupScript=false")
            for _ in 1...2 {
                let run = await shell.run("update", "cluster", "demo", "--yes")
                #expect(run.code == 1 && flat(run.messages).contains("has its previous settings again"), "\(run)")
            }
            #expect(setupRuns(shell) == [["date", "false", "date", "false", "date"], ["date"], ["date"]])
            await shell.run("set", "cluster", "demo", "pools.nodes.setupScript=date")
            #expect(await shell.run("update", "cluster", "demo", "--yes").code == 0)
            #expect(setupRuns(shell).map(\.count) == [5, 1, 1])
        }
    }

    @Test(arguments: [["demo-nodes-a-1"], ["demo-nodes-a-1", "demo-nodes-a-2", "demo-nodes-a-3"]])
    func failureStaysOnOneWorkerIfWorkersWereStopped(_ stopped: [String]) async throws {
        try await MatrixCluster(provider: .local, controlPlaneCount: 1).withCopy { shell in
            for name in stopped { shell.simulator.machine(name) { $0.record.status = .stopped } }
            await shell.run("set", "cluster", "demo", "pools.nodes.setupScript=false")
            #expect(await shell.run("update", "cluster", "demo", "--yes").code == 1)
            #expect(setupRuns(shell).count { !$0.isEmpty } == 1)
            await shell.run("set", "cluster", "demo", "pools.nodes.setupScript=date")
            #expect(await shell.run("update", "cluster", "demo", "--yes").code == 0)
            #expect(setupRuns(shell).map(\.last) == ["date", "date", "date"])
        }
    }

    @Test func crashLoopIsUndoneAndAnUnhealthyFirstWorkerHoldsTheOthers() async throws {
        try await MatrixCluster(provider: .local, controlPlaneCount: 1).withCopy { shell in
            func changed() -> Int { shell.simulator.with { $0.machines.values.count { $0.settingsSummary != nil } } }
            shell.simulator.machine("demo-nodes-a-1") { $0.crashes = 0 }
            await shell.run("set", "cluster", "demo", "pools.nodes.kubelet.maxPods=200")
            let run = await shell.run("update", "cluster", "demo", "--yes")
            #expect(run.code == 1 && flat(run.messages).contains("kubelet doesn't become healthy") && changed() == 0, "\(run)")

            var settings = NodeSettings()
            settings.kubelet = ["maxPods": 200]
            let summary = NodeSettings.encoded(summary: settings.summary)
            shell.simulator.machine("demo-nodes-a-2") { $0.settingsSummary = summary }
            let output = await shell.run("update", "cluster", "demo", "-o", "json").output
            let validation = Step.id(Address(.node, "demo-nodes-a-2"), .validateNode).replacing("/", with: "")
            #expect(output.filter { $0 != "\\" && $0 != "/" }.ranges(of: validation).count >= 3, "\(output)")
        }
    }

    @Test(arguments: [CloudProvider.local, .hosts]) func cpuPolicyNeedsARollingUpdate(provider: CloudProvider) async throws {
        try await MatrixCluster(provider: provider, controlPlaneCount: 1).withCopy { shell in
            await shell.run("set", "cluster", "demo", "pools.nodes.kubelet.cpuManagerPolicy=static")
            let refused = await shell.run("update", "cluster", "demo", "--yes")
            #expect(refused.code == 77 && refused.messages.contains("slipway rolling-update cluster demo --all --yes"), "\(refused)")
            let rolled = await shell.run("rolling-update", "cluster", "demo", "--all", "--yes")
            #expect(rolled.code == 0 && shell.simulator.with { $0.machines.values.count { $0.settingsSummary != nil } } == 3, "\(rolled)")
        }
    }

    @Test func workersWaitForTheControlPlane() async throws {
        try await MatrixCluster(provider: .local, controlPlaneCount: 3).withCopy { shell in
            await shell.run("set", "cluster", "demo", "controlPlane.setupScript=false", "pools.nodes.setupScript=date")
            #expect(await shell.run("update", "cluster", "demo", "--yes").code == 1)
            #expect(shell.simulator.with { $0.machines.values.compactMap(\.setupRuns) } == [["false"]])
        }
    }

    @Test func newNodeJoinsOnlyAfterItsScript() async throws {
        try await Shell.withCluster { shell in
            await shell.run("set", "cluster", "demo", "pools=[{name: nodes, count: 1}, {name: more, count: 1, setupScript: 'false'}]")
            #expect(await shell.run("update", "cluster", "demo", "--yes").code == 1)
            #expect(shell.simulator.with { $0.machines["demo-more-a-1"]?.services[.kubelet] } == .inactive)
            await shell.run("set", "cluster", "demo", "pools.more.setupScript=date")
            #expect(await shell.run("update", "cluster", "demo", "--yes").code == 0)
            #expect(setupRuns(shell) == [["false", "date"], []])
        }
    }

    @Test func poolVolumeSizeRollsOnlyThatPool() async throws {
        try await MatrixCluster(provider: .aws, controlPlaneCount: 1).withCopy { shell in
            let controlPlane = shell.machines(.controlPlane).map(\.name)
            await shell.run("set", "cluster", "demo", "pools.nodes.volumeSize=100")
            #expect(await shell.run("rolling-update", "cluster", "demo", "--yes").code == 0)
            #expect(shell.machines(.worker).map { $0.tags[ClusterModel.Tag.volumeSize] } == ["100", "100", "100"])
            #expect(shell.machines(.controlPlane).map(\.name) == controlPlane)
        }
    }
}
