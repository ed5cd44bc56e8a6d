import Bootstrap
import ClusterModel
import SimulatedCloud
import StateStore
import Synchronization
import TestSupport
import Testing

/// Runs a command that needs the cluster's lock whenever a machine is asked for its pending updates.
private final class CompetingHosts: HostAccess {
    let exitCodes = Mutex<[Int32]>([])
    private let shell: Shell

    init(_ shell: Shell) { self.shell = shell }

    func run(_ script: HostScript, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
        if script == SystemPatch.checkScript {
            let code = await shell.run(Shell.arguments("set deletionProtection=true")).code
            exitCodes.withLock { $0.append(code) }
        }
        return try await shell.simulator.run(script, on: host, input: input, timeout: timeout)
    }

    func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws {}
    func close() async {}
}

@Suite struct PatchTests {
    private static let clusters = MatrixCluster.all.filter { $0.provider != .local }
    private static let hosts = MatrixCluster(provider: .hosts, controlPlaneCount: 3)

    private func boots(_ shell: Shell) -> [String: Int] { shell.simulator.with { $0.machines.mapValues(\.boots) } }

    private func patch(_ shell: Shell, _ options: String...) async -> Shell.Run { await shell.run(Shell.arguments("patch") + options) }

    @Test(arguments: clusters) func everyMachineIsUpgradedAndRebootedOnce(cluster: MatrixCluster) async throws {
        try await cluster.withCopy { shell in
            #expect(await patch(shell).output.contains("no updates are pending"))
            shell.offerUpgrades(["libc6", "linux-image-amd64"])
            let before = boots(shell)
            let preview = await patch(shell, "--detailed-exit-code")
            #expect(preview.code == 2 && preview.output.contains(/\(libc6\s+linux-image-amd64\)/), "\(preview.output)\(preview.messages)")
            #expect(preview.output.contains("the API does not answer") == (cluster.controlPlaneCount == 1))
            #expect(boots(shell) == before)
            try await shell.require("patch --yes")
            #expect(boots(shell) == before.mapValues { $0 + 1 })
            #expect(await patch(shell, "--yes").messages.contains("no updates are pending"))
            try await shell.require("validate")
            #expect(shell.simulator.monitor?.violations == [])
        }
    }

    @Test func onlyMachinesThatNeedItReboot() async throws {
        try await Self.hosts.withCopy { shell in
            let (before, worker) = (boots(shell), shell.machines(.worker)[1].name)
            shell.offerUpgrades(["curl"])
            shell.simulator.machine(worker) { $0.needsReboot = true }
            #expect(await shell.run(Shell.arguments("validate")).output.contains("\(worker) needs a reboot"))
            try await shell.require("patch --pool nodes --yes")
            #expect(boots(shell).filter { before[$0.key] != $0.value }.map(\.key) == [worker])
            #expect(
                shell.simulator.with { $0.machines.values.filter { $0.upgrades != nil }.map(\.record.role) } == [
                    .controlPlane, .controlPlane, .controlPlane,
                ])
            #expect(await !shell.run(Shell.arguments("validate")).output.contains("reboot"))
        }
    }

    @Test func previewLetsOtherCommandsRunWhileItChecksForUpdates() async throws {
        try await Self.hosts.withCopy { shell in
            shell.offerUpgrades(["curl"])
            let competing = CompetingHosts(shell)
            var previewing = shell
            previewing.hosts = competing
            let preview = await patch(previewing, "--machine", shell.machines(.worker)[0].name)
            #expect(preview.code == 0 && preview.output.contains("curl"), "\(preview.messages)")
            let codes: [Int32] = competing.exitCodes.withLock { $0 }
            #expect(codes == [0])
        }
    }

    @Test func onlyTheRunNeedsTheLock() async throws {
        try await Self.hosts.withCopy { shell in
            shell.offerUpgrades(["curl"])
            let runs = try await shell.stateStore.withLock("demo", as: .current(operation: "test", version: "0")) { _ in
                [await patch(shell), await patch(shell, "--yes")]
            }
            #expect(runs.map(\.code) == [0, 75] && runs[0].output.contains("curl"), "\(runs.map(\.messages))")
        }
    }

    @Test func refusedPreviewNamesTheCommandThatHoldsTheLock() async throws {
        try await Self.hosts.withCopy { shell in
            shell.offerUpgrades(["curl"])
            shell.simulator.machine(shell.machines(.controlPlane)[2].name) { $0.hangs = true }
            let during = try await shell.stateStore.withLock("demo", as: .current(operation: "update cluster demo", version: "0")) { _ in
                await patch(shell)
            }
            let after = await patch(shell)
            let words = during.messages.split(whereSeparator: \.isWhitespace).joined(separator: " ")
            #expect(during.code == 75 && after.code == 77, "\(words) \(after.messages)")
            #expect(words.contains("'update cluster demo' is running") && words.contains("wait for the running command"), "\(words)")
        }
    }

    @Test func failedUpgradeStopsAtItsMachine() async throws {
        try await Self.hosts.withCopy { shell in
            let workers = shell.machines(.worker).map(\.name)
            shell.offerUpgrades(["curl"])
            shell.simulator.machine(workers[0]) { $0.upgrades = ["broken"] }
            let run = await patch(shell, "--pool", "nodes", "--yes")
            #expect(run.code == 1 && run.messages.contains("dpkg returned an error code"), "\(run.messages)")
            #expect(shell.simulator.with { $0.machines[workers[1]]?.upgrades } == ["curl"])
            // The pod that the drain has moved may still be starting.
            try await shell.require("validate --wait 1m")
        }
    }

    @Test func upgradeThatInstallsNothingFailsAtItsMachine() async throws {
        try await Self.hosts.withCopy { shell in
            let workers = shell.machines(.worker).map(\.name)
            shell.offerUpgrades(["curl"])
            shell.simulator.machine(workers[0]) { $0.upgrades = ["unreachable"] }
            let run = await patch(shell, "--pool", "nodes", "--yes")
            #expect(run.code == 1 && run.messages.contains("Failed to fetch"), "\(run.messages)")
            #expect(shell.simulator.with { $0.machines[workers[1]]?.upgrades } == ["curl"])
        }
    }

    @Test func skippedMachineFailsAnEmptyPatchOnlyIfItHasUpdates() async throws {
        try await Self.hosts.withCopy { shell in
            let worker = shell.machines(.worker)[0].name
            shell.simulator.machine(worker) { $0.specDigest = "older" }
            #expect(await patch(shell, "--yes").code == 0)
            shell.simulator.machine(worker) { $0.upgrades = ["curl"] }
            #expect(await patch(shell).code == 0)
            #expect(await patch(shell, "--detailed-exit-code").code == 2)
            let run = await patch(shell, "--yes")
            #expect(run.code == 77 && run.messages.contains(/slipway\s+update\s+cluster/), "\(run.messages)")
            try await shell.require("update --yes")
            try await shell.require("patch --yes")
            #expect(shell.simulator.with { $0.machines[worker]?.upgrades } == nil)
        }
    }

    @Test func pendingTaintIsNotApplied() async throws {
        try await Self.hosts.withCopy { shell in
            let set = await shell.run("set", "cluster", "demo", "pools.nodes.taints=[{key: dedicated, value: x, effect: NoSchedule}]")
            try #require(set.code == 0, "\(set.messages)")
            shell.offerUpgrades(["curl"])
            _ = await patch(shell, "--pool", "nodes", "--yes")
            let taints = shell.simulator.with { $0.networks.values.flatMap(\.nodes).flatMap(\.taints) }
            #expect(!taints.contains { $0.key == "dedicated" })
        }
    }

    /// The run was killed after the reboot, so only the cordon shows that the machine isn't finished.
    @Test func cordonOfAnInterruptedPatchIsResumedFirst() async throws {
        try await Self.hosts.withCopy { shell in
            let worker = shell.machines(.worker)[2].name
            shell.offerUpgrades(["curl"])
            shell.simulator.machine(worker) { $0.upgrades = nil }
            shell.simulator.network(try shell.uid) { network in
                for index in network.nodes.indices where network.nodes[index].name == worker {
                    network.nodes[index].unschedulable = true
                    network.nodes[index].annotations[DesiredNode.cordonAnnotation] = "20261228T120000000-patch"
                }
            }
            let steps = await patch(shell, "-o", "json").output.matches(of: /node\/([a-z0-9-]+)#cordon-node/).map { String($0.1) }
            #expect(steps.first == worker)
            try await shell.require("patch --yes")
            try await shell.require("validate")
        }
    }

    @Test func deadWorkerIsSkippedAndDeadControlPlaneNodeIsRefused() async throws {
        try await Self.hosts.withCopy { shell in
            shell.offerUpgrades(["curl"])
            let worker = shell.machines(.worker)[0].name
            shell.simulator.machine(worker) { $0.hangs = true }
            let run = await patch(shell, "--yes")
            #expect(run.code == 77 && run.messages.contains("\(worker) is skipped"), "\(run.messages)")
            #expect(shell.simulator.with { $0.machines.values.filter { $0.upgrades != nil }.map(\.record.name) } == [worker])
            shell.simulator.machine(shell.machines(.controlPlane)[2].name) { $0.hangs = true }
            #expect(await patch(shell, "--yes").code == 77)
        }
    }

    @Test func localMachinesAndUnknownNamesAreRefused() async throws {
        try await Shell.withCluster { shell in #expect(await patch(shell).code == 77) }
        try await Self.hosts.withCopy { shell in
            #expect(await patch(shell, "--machine", "nope").code == 66)
            #expect(await patch(shell, "--pool", "nope").code == 66)
        }
    }
}
