import ClusterModel
import Foundation
import SimulatedCloud
import TestSupport
import TestTiers
import Testing

@testable import SlipwayCommands

/// Commands that name what they change leave everything else in the stored spec pending.
@Suite(.tier(.sampled)) struct NarrowCommandTests {
    enum Command: String, CaseIterable {
        case start = "start cluster"
        case stop = "stop cluster"
        case patch = "patch cluster"
        case rotate = "rotate cluster"
        case deleteMachine = "delete machine"
        case deleteControlPlaneMachine
        case createPool = "create pool"
        case deletePool = "delete pool"
        case loadImage = "load image"
        case loginRegistry = "login registry"
        case loginBackups = "login backups"
    }

    /// A new command with `--yes` fails this test until it is either listed here or tried below.
    @Test func everyCommandIsNarrowOrMeantForTheWholeCluster() {
        let verbs = ["create", "update", "rolling-update", "reconcile", "upgrade", "restore", "delete"]
        let changing = DeclaredCommand.all.map { CommandPath($0.words) }.filter { $0.accepts("--yes") }.map(\.text)
        // `DeadHostTests` tries the last one, which needs a removed host.
        let others = ["apply", "serve run", "clean host"]
        #expect(Set(changing).subtracting(Self.tried.map(\.0.rawValue)) == Set(verbs.map { "\($0) cluster" } + others))
    }

    /// Daily, each command succeeds on one provider, and the two refusals are tried.
    private static let tried: [(Command, CloudProvider)] =
        TestDepth.isLong
        ? Command.allCases.flatMap { command in [CloudProvider.local, .aws, .hosts].map { (command, $0) } }
        : [
            (.start, .aws), (.deleteMachine, .aws), (.deleteMachine, .hosts), (.deleteControlPlaneMachine, .local), (.deletePool, .hosts),
            (.patch, .local), (.patch, .hosts), (.stop, .local), (.rotate, .local), (.createPool, .aws), (.loadImage, .local),
            (.loginRegistry, .hosts), (.loginBackups, .hosts),
        ]

    private static let newRelease = "\(MatrixCluster.releases[1])"

    private func require(_ shell: Shell, _ arguments: [String]) async throws {
        let run = await shell.run(arguments)
        try #require(run.code == 0, "\(arguments): \(run.messages)")
    }

    private func createPool(_ name: String, on host: String, in cluster: MatrixCluster) -> [String] {
        ["create", "pool", "demo", name]
            + (cluster.provider == .hosts ? ["--hosts", host] : ["--count", "1", "--size", cluster.sizes.small])
    }

    private func addBatchPool(to cluster: MatrixCluster, _ shell: Shell) async throws {
        try await require(shell, createPool("batch", on: "192.0.2.31", in: cluster) + ["--yes"])
    }

    private func secretFile(_ shell: Shell) throws -> String {
        let path = try shell.write("b", to: "secret")
        chmod(path, 0o600)
        return path
    }

    private func hasFile(containing text: String, _ shell: Shell) -> Bool {
        shell.simulator.with { $0.machines.values.contains { $0.files.values.contains { $0.text.contains(text) } } }
    }

    private func storeChanges(for cluster: MatrixCluster, _ shell: Shell) async throws {
        var changes = [
            "pools.nodes.setupScript=touch /root/seen", "components.apiServer.flags.event-ttl=2h", "pools.nodes.labels.team=shop",
            "pools.nodes.taints=[{key: dedicated, value: x, effect: PreferNoSchedule}]", "addons=[{name: dns}]",
            "kubernetesVersion=\(Self.newRelease)",
        ]
        if cluster.provider != .hosts { changes += ["pools.nodes.count=2", "pools.batch.instanceType=\(cluster.sizes.large)"] }
        try await require(shell, ["set", "cluster", "demo"] + changes)
    }

    /// Returns the kinds of stored changes that have reached the cluster.
    private func appliedChanges(of cluster: MatrixCluster, _ shell: Shell) -> Set<String> {
        let machines = shell.simulator.with { Array($0.machines.values) }
        let nodes = shell.simulator.with { $0.networks.values.flatMap(\.nodes) }
        let objects = shell.simulator.with { $0.networks.values.flatMap(\.objects.keys) }
        var found: [String: Bool] = [:]
        found["script"] = machines.contains { $0.setupRuns?.isEmpty == false }
        found["flag"] = machines.contains { $0.files.values.contains { $0.text.contains("event-ttl=2h") } }
        found["label"] = nodes.contains { $0.labels["team"] != nil }
        found["taint"] = nodes.flatMap(\.taints).contains { $0.key == "dedicated" }
        found["add-on"] = objects.contains { $0.contains("slipway-addon-dns") }
        found["release"] = machines.contains { $0.kubeletRelease == Self.newRelease }
        found["size"] = machines.contains { $0.record.instanceType == cluster.sizes.large }
        found["count"] = machines.count { $0.record.name.hasPrefix("demo-nodes-") } != MatrixCluster.workerCount
        return Set(found.filter(\.value).keys)
    }

    @Test(arguments: tried)
    func pendingChangesWaitForUpdate(_ command: Command, on provider: CloudProvider) async throws {
        let cluster = MatrixCluster(provider: provider, controlPlaneCount: command == .deleteControlPlaneMachine ? 3 : 1)
        try await cluster.withCopy { shell in
            try await addBatchPool(to: cluster, shell)
            if command == .start { try await shell.require("stop --yes") }
            try await storeChanges(for: cluster, shell)
            let before = shell.simulator.with { Set($0.machines.keys) }

            let arguments: [String]
            var deleted: String?
            var isRefused = false
            var delivered: String?
            switch command {
            case .start: arguments = Shell.arguments("start")
            case .deleteMachine, .deleteControlPlaneMachine:
                let prefix = command == .deleteMachine ? "demo-nodes-" : "demo-control-plane-"
                let machine = try #require(before.sorted().first { $0.hasPrefix(prefix) })
                arguments = ["delete", "machine", "demo", machine]
                // There is no spare host.
                isRefused = provider == .hosts
                deleted = isRefused ? nil : machine
            case .stop: arguments = Shell.arguments("stop")
            case .rotate: arguments = Shell.arguments("rotate --encryption-key")
            case .createPool: arguments = createPool("more", on: "192.0.2.32", in: cluster)
            case .loadImage: arguments = try shell.loadArguments(for: "shop:1")
            case .loginRegistry:
                arguments = ["login", "registry", "demo", "shop.example", "-u", "a", "--password-file", try secretFile(shell)]
                delivered = "shop.example"
            case .loginBackups:
                try await shell.require("set backups.store=s3://snapshots backups.endpoint=http://127.0.0.1:9")
                arguments = ["login", "backups", "demo", "--access-key-id", "the-key", "--secret-file", try secretFile(shell)]
                delivered = Data("the-key:b".utf8).base64EncodedString()
            case .deletePool:
                arguments = ["delete", "pool", "demo", "batch"]
                deleted = before.first { $0.hasPrefix("demo-batch-") }
            case .patch:
                shell.offerUpgrades(["linux-image-amd64"])
                arguments = Shell.arguments("patch")
                isRefused = provider == .local
            }
            let run = await shell.run(arguments + ["--yes"])
            #expect(run.code == (isRefused ? 77 : 0), "\(run.messages)")
            let after = shell.simulator.with { Set($0.machines.keys) }
            #expect(Array(before.subtracting(after)) == [deleted].compactMap(\.self))
            #expect(after.count == before.count - (command == .deletePool ? 1 : 0) + (command == .createPool ? 1 : 0))
            if !isRefused, ![.stop, .rotate].contains(command) {
                #expect(run.messages.hasSuffix("stay pending: slipway update cluster demo\n"))
            }
            if let delivered {
                // The next narrow command must not take the change back.
                try await shell.require("start --yes")
                #expect(hasFile(containing: delivered, shell))
            }
            #expect(appliedChanges(of: cluster, shell) == [])

            try await shell.require("update --yes")
            let expected = Set(["script", "flag", "label", "taint", "add-on"] + (provider == .hosts ? [] : ["count"]))
            #expect(appliedChanges(of: cluster, shell) == expected)
            if let delivered { #expect(hasFile(containing: delivered, shell)) }
            #expect(shell.simulator.monitor?.violations == [])
        }
    }

    /// Without a kubeconfig, kubectl would silently keep using the user's previous cluster.
    @Test(arguments: Command.allCases.filter { $0 != .deleteControlPlaneMachine })
    func commandThatBuildsAPreviewedClusterExportsItsKubeconfig(_ command: Command) async throws {
        let cluster = MatrixCluster(provider: command == .patch ? .aws : .local, controlPlaneCount: 1)
        try await cluster.withCopy { shell in
            try await MatrixSituation.onlyPreviewed.arrange(cluster, machine: "", in: shell)
            let arguments: [String]
            switch command {
            case .start, .stop, .patch: arguments = command.rawValue.split(separator: " ").map(String.init) + ["demo"]
            case .rotate: arguments = Shell.arguments("rotate --encryption-key")
            case .deleteMachine, .deleteControlPlaneMachine: arguments = ["delete", "machine", "demo", "demo-nodes-a-1"]
            case .createPool: arguments = createPool("more", on: "", in: cluster)
            case .deletePool:
                try await shell.require("set", "pools=[{name: nodes, count: 1}, {name: batch, count: 1}]")
                arguments = ["delete", "pool", "demo", "batch"]
            case .loadImage: arguments = try shell.loadArguments(for: "shop:1")
            case .loginRegistry:
                arguments = ["login", "registry", "demo", "shop.example", "-u", "a", "--password-file", try secretFile(shell)]
            case .loginBackups:
                try await shell.require("set backups.store=s3://snapshots backups.endpoint=http://127.0.0.1:9")
                arguments = ["login", "backups", "demo", "--access-key-id", "the-key", "--secret-file", try secretFile(shell)]
            }
            let run = await shell.run(arguments + ["--yes"])
            let isBuilt = !shell.machines(.controlPlane).isEmpty
            let kubeconfig = (try? String(contentsOfFile: "\(shell.folder)/kube/config", encoding: .utf8)) ?? ""
            #expect(kubeconfig.contains("current-context: demo") == isBuilt, "\(run.messages)")
            #expect(isBuilt == [.createPool, .loadImage].contains(command), "\(run.messages)")
            if command == .deleteMachine { #expect(run.messages.hasSuffix("create them: slipway update cluster demo --yes\n")) }
        }
    }

    @Test func upgradeDoesNotClaimThatAPreviewedClusterIsCurrent() async throws {
        let cluster = MatrixCluster(provider: .local, controlPlaneCount: 1)
        try await cluster.withCopy { shell in
            try await MatrixSituation.onlyPreviewed.arrange(cluster, machine: "", in: shell)
            try await shell.require("set kubernetesVersion=\(Self.newRelease)")
            let run = await shell.run(Shell.arguments("upgrade --yes"))
            #expect(run.code == 1 && run.messages.hasSuffix("create it with: slipway update cluster demo --yes\n"), "\(run)")
            #expect(shell.machines(.controlPlane).isEmpty)
        }
    }

    @Test func startAfterUpdateKeepsWhatWasApplied() async throws {
        let cluster = MatrixCluster(provider: .local, controlPlaneCount: 1)
        try await cluster.withCopy { shell in
            try await shell.require("set pools.nodes.labels.team=shop")
            try await shell.require("update --yes")
            try await shell.require("stop --yes")
            try await shell.require("set components.apiServer.flags.event-ttl=2h")
            try await shell.require("start --yes")
            #expect(appliedChanges(of: cluster, shell) == ["label"])
        }
    }

    @Test func blockedDeletionLeavesThePoolInTheSpec() async throws {
        let cluster = MatrixCluster(provider: .local, controlPlaneCount: 1)
        try await cluster.withCopy { shell in
            shell.simulator.network(try shell.uid) { $0.deploy("db", replicas: 3, minAvailable: 3) }
            try await addBatchPool(to: cluster, shell)
            #expect(await shell.run("delete", "pool", "demo", "nodes", "--drain-timeout", "30s", "--yes").code == 77)
            #expect(await shell.run("get", "spec", "demo").output.contains("name: nodes"))
            try await shell.require("update --yes")
            #expect(shell.machines(.worker).count == MatrixCluster.workerCount + 1)
            try await shell.require("validate")
        }
    }

    @Test func deleteMachineDoesNotFinishABlockedShrink() async throws {
        let cluster = MatrixCluster(provider: .local, controlPlaneCount: 1)
        try await cluster.withCopy { shell in
            shell.simulator.network(try shell.uid) { $0.deploy("db", replicas: 3, minAvailable: 3) }
            try await addBatchPool(to: cluster, shell)
            try await shell.require("set pools.nodes.count=0")
            #expect(await shell.run(Shell.arguments("update --drain-timeout 30s --yes")).code == 77)
            let workers = shell.machines(.worker).map(\.name)
            try await require(shell, ["delete", "machine", "demo", workers[0], "--yes"])
            #expect(shell.machines(.worker).map(\.name) == ["demo-batch-a-2"] + workers.dropFirst())
        }
    }

    /// The pods that block a drain may be waiting for this very image.
    @Test func loadImageDoesNotFinishABlockedShrink() async throws {
        try await MatrixCluster(provider: .local, controlPlaneCount: 1).withCopy { shell in
            shell.simulator.network(try shell.uid) { $0.deploy("db", replicas: 3, minAvailable: 3) }
            try await shell.require("set pools.nodes.count=0")
            #expect(await shell.run(Shell.arguments("update --drain-timeout 30s --skip-pod-wait --yes")).code == 77)
            let workers = shell.machines(.worker).map(\.name)
            try await require(shell, try shell.loadArguments(for: "shop:1") + ["--yes"])
            #expect(!workers.isEmpty && shell.machines(.worker).map(\.name) == workers)
            #expect(await shell.run("get", "spec", "demo").output.contains("shop:1"))
        }
    }

    @Test func rotationReplacesMachinesWithTheAppliedSpec() async throws {
        let cluster = MatrixCluster(provider: .local, controlPlaneCount: 1)
        try await cluster.withCopy { shell in
            try await addBatchPool(to: cluster, shell)
            try await storeChanges(for: cluster, shell)
            let workers = Set(shell.machines(.worker).map(\.name))
            try await shell.require("rotate --authorities --yes")
            #expect(workers.isDisjoint(with: shell.machines(.worker).map(\.name)))
            #expect(appliedChanges(of: cluster, shell) == [])
        }
    }

    @Test func updateEndsWithTheRollThatIsLeft() async throws {
        try await Shell.withCluster { shell in
            try await shell.require("set pools.nodes.instanceType=local.medium")
            let update = await shell.run(Shell.arguments("update --yes"))
            #expect(update.messages.hasSuffix("next: slipway rolling-update cluster demo\n"), "\(update)")
            let roll = await shell.run(Shell.arguments("rolling-update --yes"))
            #expect(roll.code == 0 && !roll.messages.contains("still differ"), "\(roll)")
        }
    }

    @Test func loadImageDoesNotJoinAMachineToEtcd() async throws {
        try await MatrixCluster(provider: .local, controlPlaneCount: 1).withCopy { shell in
            try await shell.require("set controlPlane.count=3")
            await shell.runFailing(at: ": deliver", "update", "cluster", "demo", "--yes")
            shell.simulator.changes.clear()
            let run = await shell.run(try shell.loadArguments(for: "shop:1") + ["--yes"])
            #expect(run.code == 77 && run.messages.contains("slipway reconcile") && shell.simulator.changes.all.isEmpty, "\(run)")
            try await shell.require("reconcile --yes")
            try await require(shell, try shell.loadArguments(for: "shop:1") + ["--yes"])
        }
    }
}
