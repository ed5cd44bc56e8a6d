import ClusterModel
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

/// Safety rules that need a flag or a sequence of commands which the matrix doesn't generate.
@Suite struct SafetyExampleTests {
    private static let local = MatrixCluster(provider: .local, controlPlaneCount: 1)
    private static let (old, new) = (MatrixCluster.releases[0], MatrixCluster.releases[1])

    private func with(_ cluster: MatrixCluster = local, _ body: (Shell) async throws -> Void) async throws {
        try await cluster.withCopy { shell in
            try await body(shell)
            #expect(shell.simulator.monitor?.violations == [])
        }
    }

    @discardableResult
    private func expect(
        _ code: Int32, _ line: String, _ shell: Shell, says text: String = "", sourceLocation: SourceLocation = #_sourceLocation
    ) async -> String {
        let run = await shell.run(Shell.arguments(line))
        let printed = (run.output + run.messages).replacing(/\s+/, with: " ")
        #expect(
            run.code == code && (text.isEmpty || printed.contains(text)), "\(line): \(printed.suffix(600))", sourceLocation: sourceLocation)
        return printed
    }

    private func state(_ shell: Shell) async throws -> ClusterState {
        try #require(
            try await FileStateStore(root: "\(shell.folder)/state", keyFile: KeyFile(path: "\(shell.folder)/key")).readState("demo"))
    }

    // MARK: Drains

    @Test func mistypedTaintBlocksRemovalUntilWaitIsSkipped() async throws {
        try await with { shell in
            let spec = Self.local.spec(.renamedPool).replacing(
                "name: workers,", with: "name: workers, taints: [{key: typo, effect: NoSchedule}],")
            let file = try shell.write(spec, to: "tainted.yaml")
            await expect(77, "update -f \(file) --yes", shell, says: "--skip-pod-wait")
            #expect(shell.machines(.worker).contains { $0.tags[Tag.pool] == "nodes" })
            shell.simulator.monitor?.allow(.podsRunAgain)
            await expect(0, "update -f \(file) --yes --skip-pod-wait", shell)
            #expect(shell.machines(.worker).allSatisfy { $0.tags[Tag.pool] == "workers" })
        }
    }

    @Test func forcedDrainOverridesABudget() async throws {
        try await with { shell in
            shell.simulator.network(try shell.uid) { $0.deploy("database", replicas: 1, minAvailable: 1) }
            await expect(77, "rolling-update --all --yes --drain-timeout 10s", shell, says: "--force-drain")
            await expect(0, "rolling-update --all --yes --drain-timeout 10s --force-drain", shell, says: "deleting it")
            await expect(0, "validate", shell)
        }
    }

    @Test func surplusIsDrainedAfterReplacedMachinesAreDeleted() async throws {
        try await with { shell in
            try await shell.require("set pools.nodes.count=1 pools.nodes.instanceType=local.large")
            try await shell.require("rolling-update --yes")
            let order = shell.simulator.changes.all.compactMap {
                $0.hasPrefix("api evict") ? "e" : $0.hasPrefix("deleteMachine") ? "D" : nil
            }
            let text = order.joined()
            #expect(text.wholeMatch(of: /(e+D){3}/) != nil, "\(text)")
        }
    }

    @Test func scaleDownPrefersTheUnreachableMachine() async throws {
        try await with { shell in
            shell.simulator.machine("demo-nodes-a-1") { $0.hangs = true }
            try await shell.require("set pools.nodes.count=2")
            try await shell.require("update --yes")
            #expect(shell.machines(.worker).map(\.name) == ["demo-nodes-a-2", "demo-nodes-a-3"])
        }
    }

    @Test func previewListsEveryDeletedMachine() async throws {
        try await with { shell in
            for line in ["set pools.nodes.count=5", "update --yes", "set pools.nodes.count=0"] { try await shell.require(line) }
            for command in ["update", "restore"] {
                let printed = await expect(0, command, shell)
                #expect((1...5).allSatisfy { printed.contains("demo-nodes-a-\($0)") }, "\(printed)")
            }
            await expect(0, "restore", shell, says: "-! 5 machines in pool nodes")
        }
    }

    @Test func commandWithoutDrainFlagsSuggestsOneWithThem() async throws {
        try await with { shell in
            shell.simulator.network(try shell.uid) { $0.deploy("database", replicas: 3, minAvailable: 3) }
            for line in ["backup", "set pools.nodes.count=2 pools.nodes.update.drainTimeout=10s"] { try await shell.require(line) }
            await expect(77, "restore --yes", shell, says: "slipway update cluster demo --yes --force-drain")
            await expect(0, "update --yes --force-drain", shell)
        }
    }

    @Test func interruptedRollOfAllSurvivesStopAndStart() async throws {
        try await with { shell in
            await shell.runFailing(at: "deleteMachine", "rolling-update", "cluster", "demo", "--all", "--yes")
            for line in ["stop --yes", "start --yes", "rolling-update --all --yes"] { try await shell.require(line) }
            #expect(try await state(shell).highWater["nodes"] == 2 * MatrixCluster.workerCount)
        }
    }

    // MARK: Machines

    @Test func refusedSizeIsNotRequestedAgain() async throws {
        try await with { shell in
            try await shell.require("set pools.nodes.count=4 pools.nodes.instanceType=local.large")
            await shell.runFailing(at: "createMachine", "update", "cluster", "demo", "--yes")
            try await shell.require("set pools.nodes.instanceType=local.small")
            try await shell.require("update --yes")
            #expect(shell.machines(.worker).map(\.instanceType) == Array(repeating: "local.small", count: 4))
        }
    }

    @Test(arguments: ["update", "reconcile"]) func firstControlPlaneNodeCanChangeSizeAfterFailedCreate(_ command: String) async throws {
        try await Shell.with { shell in
            await shell.runFailing(
                at: "createMachine", "create", "cluster", "demo", "--assets", "/m", "--control-plane-size", "local.large", "--yes")
            try await shell.require("set controlPlane.instanceType=local.medium")
            try await shell.require("\(command) --yes")
            #expect(shell.machines(.controlPlane).map(\.instanceType) == ["local.medium"])
        }
    }

    @Test func replacementsSpreadOverAddedZones() async throws {
        try await Shell.with { shell in
            try await shell.require("create --assets /m --control-plane-count 3 --yes")
            try await shell.require("set controlPlane.zones=[local-a,local-b,local-c]")
            await expect(0, "update --yes", shell, says: "only in local-a")
            try await shell.require("rolling-update --all --yes")
            #expect(shell.machines(.controlPlane).map(\.zone) == ["local-a", "local-b", "local-c"])
            await expect(0, "update", shell, says: "matches its spec")
        }
    }

    @Test func loadBalancerKeepsAZoneUntilItsMachineIsDeleted() async throws {
        let cluster = MatrixCluster(provider: .aws, controlPlaneCount: 3)
        try await with(cluster) { shell in
            func hasZone() -> Bool {
                shell.simulator.with { $0.networks.values.first?.parts }?.contains {
                    $0.key.contains("balancer") && $0.value.contains("us-east-1a")
                } == true
            }
            try await shell.require("update -f", try shell.write(cluster.spec(.controlPlaneZone), to: "zones.yaml"), "--yes")
            #expect(hasZone(), "\(shell.simulator.with { $0.networks.values.first?.parts } ?? [:])")
            try await shell.require("rolling-update --yes")
            #expect(!hasZone())
            await expect(0, "update", shell, says: "no changes")
        }
    }

    @Test func missingAWSRouteIsSetOnceItsMachineRuns() async throws {
        try await with(MatrixCluster(provider: .aws, controlPlaneCount: 1)) { shell in
            try await shell.require("stop --yes")
            shell.simulator.network(try shell.uid) { $0.routes = [:] }
            shell.simulator.fail { call, _ in
                let isStopped = shell.machines(.worker).contains { call == "setRoute \($0.name)" && $0.status == .stopped }
                return isStopped ? SlipwayError(.failed, doing: call, cause: "IncorrectInstanceState") : nil
            }
            try await shell.require("start --yes")
            await expect(0, "validate", shell)
        }
    }

    @Test func rollOutOfAZoneDoesNotWaitForTheLoadBalancer() async throws {
        let cluster = MatrixCluster(provider: .aws, controlPlaneCount: 3)
        try await MatrixCase(command: .rollAll, situation: .healthy, change: .controlPlaneZone, cluster: cluster).expectNoViolation()
    }

    @Test func replacementIsNotBlockedByAnUncreatedMachine() async throws {
        let cluster = MatrixCluster(provider: .aws, controlPlaneCount: 3)
        try await MatrixCase(command: .upgrade, situation: .controlPlaneHung, change: .none, cluster: cluster).expectNoViolation()
    }

    @Test(arguments: [(CloudProvider.local, MatrixCluster.Change.sizeInPlace), (.hosts, .release)])
    func brokenWorkerDoesNotStopAnInPlaceRoll(_ provider: CloudProvider, _ change: MatrixCluster.Change) async throws {
        let cluster = MatrixCluster(provider: provider, controlPlaneCount: 1)
        try await MatrixCase(command: .roll, situation: .workerKubeletBroken, change: change, cluster: cluster).expectNoViolation()
    }

    // MARK: Releases

    @Test func releaseWithoutAssetsIsNotStored() async throws {
        try await with { shell in
            await expect(69, "upgrade --to \(Self.new.major).\(Self.new.minor).99 --yes", shell)
            #expect(try await state(shell).desired.spec.kubernetesVersion == Self.old)
            try await shell.require("set kubernetesVersion=\(Self.new.major).\(Self.new.minor).99")
            await expect(0, "upgrade --to \(Self.new) --yes", shell)
        }
    }

    @Test(arguments: ["rolling-update", "reconcile"]) func everyRollChecksForRemovedAPIs(_ command: String) async throws {
        try await with { shell in
            let labels = #"group="policy",removed_release="1.\#(Self.new.minor)",resource="things",subresource="",version="v1beta1""#
            shell.simulator.network(try shell.uid) { $0.metrics = "apiserver_requested_deprecated_apis{\(labels)} 1\n" }
            try await shell.require("set kubernetesVersion=\(Self.new)")
            for flag in ["", "--yes"] { await expect(77, "\(command) \(flag)", shell, says: "--break-clients") }
            await expect(0, "\(command) --yes --break-clients", shell, says: "has everything as it was")
        }
    }

    @Test func resumedUpgradeDoesNotStartTheNextRelease() async throws {
        let releases = SupportedVersions.tested.suffix(3).map(\.version)
        try await Shell.with(simulator: Simulator(versions: releases)) { shell in
            try await shell.require("create --assets /m --node-count 0 --kubernetes-version \(releases[0]) --yes")
            shell.simulator.fail { [simulator = shell.simulator] call, _ in
                guard call.hasPrefix("api apply"), !simulator.changes.all("deleteMachine").isEmpty else { return nil }
                return SlipwayError(.failed, doing: "acting", cause: "killed")
            }
            await expect(1, "upgrade --yes", shell)
            shell.simulator.fail(nil)
            try await shell.require("upgrade --yes")
            #expect(try await state(shell).desired.spec.kubernetesVersion == releases[1])
            try await shell.require("upgrade --yes")
            #expect(try await state(shell).desired.spec.kubernetesVersion == releases[2])
        }
    }

    @Test func restoreAfterDeleteKeepsTheReleaseOfItsData() async throws {
        try await with { shell in
            for line in ["set kubernetesVersion=\(Self.new)", "backup", "delete --yes", "restore --yes"] { try await shell.require(line) }
            #expect(shell.simulator.with { Set($0.machines.values.map(\.kubeletRelease)) } == ["\(Self.old)"])
        }
    }

    @Test func rotationPreviewIncludesItsRoll() async throws {
        try await with { shell in
            let printed = await expect(0, "rotate --authorities", shell, says: "-! demo-nodes-a-1, demo-nodes-a-2, demo-nodes-a-3")
            #expect(printed.contains("+ demo-nodes-a-4, demo-nodes-a-5, demo-nodes-a-6"), "\(printed)")
        }
    }

    // MARK: Identity

    @Test(arguments: [CloudProvider.local, .aws, .hosts]) func anotherUIDNeverDeletesTheStoredCluster(_ provider: CloudProvider)
        async throws
    {
        try await with(MatrixCluster(provider: provider, controlPlaneCount: 1)) { shell in
            let uid = try shell.uid
            await expect(66, "delete -f \(shell.folder)/demo.yaml --uid 77c34dff --yes", shell, says: "was left alone")
            await expect(77, "delete --cloud \(provider == .aws ? "local" : "aws") --yes", shell)
            #expect(try await state(shell).uid == uid && shell.simulator.changes.all.isEmpty)
        }
    }

    @Test func movedClusterCanBeReclaimed() async throws {
        try await with { shell in
            try await MatrixSituation.movedStore.arrange(Self.local, machine: "", in: shell)
            await expect(77, "delete --uid \(try shell.uid) --yes", shell, says: "belongs to another store")
            await expect(0, "update --recover --yes", shell, says: "now belongs to this store")
            await expect(0, "update --yes", shell)
            try await shell.clock.context.sleep(.seconds(60))
            await expect(77, "update --yes --state \(shell.folder)/other", shell, says: "belongs to another store")
        }
    }

    @Test(arguments: [MatrixSituation.movedStore, .olderSpec, .olderStore]) func staleStoreCannotBeMoved(_ situation: MatrixSituation)
        async throws
    {
        try await with { shell in
            try await situation.arrange(Self.local, machine: "", in: shell)
            shell.simulator.changes.clear()
            #expect(await shell.run("state", "move", "demo", "--to", "\(shell.folder)/third").code == 77)
            #expect(try await state(shell).movingTo == nil && shell.simulator.changes.all.isEmpty)
        }
    }

    @Test func recoveryWithoutABundleNeedsTheNewerSpec() async throws {
        try await with { shell in
            try await MatrixSituation.olderSpec.arrange(Self.local, machine: "", in: shell)
            shell.simulator.machine("demo-control-plane-a-1") { ($0.recoveryBundle.value, $0.recoveryDigest) = (nil, nil) }
            await expect(77, "update --recover --yes", shell, says: "-f FILE")
            let file = try shell.write(Self.local.spec() + "\n  deletionProtection: true", to: "newer.yaml")
            await expect(0, "update --recover -f \(file) --yes", shell, says: "the spec as given")
        }
    }

    @Test func recoveryPrefersTheAppliedSpecToStaleEdits() async throws {
        try await with { shell in
            try await MatrixSituation.olderSpec.arrange(Self.local, machine: "", in: shell)
            await expect(77, "delete --uid \(try shell.uid) --yes", shell)
            await expect(0, "update --recover --yes", shell)
            #expect(try await state(shell).desired.spec.deletionProtection)
        }
    }

    @Test func copyFromBeforeTheFirstRunCanBeRecovered() async throws {
        try await Shell.with { shell in
            try await shell.require("create --assets /m")
            let copy = try FolderCopy(of: "\(shell.folder)/state/demo")
            for line in ["update --yes", "backup"] { try await shell.require(line) }
            try shell.remove("state/demo")
            try FileManager.default.createDirectory(atPath: "\(shell.folder)/state/demo", withIntermediateDirectories: false)
            try copy.write(to: "\(shell.folder)/state/demo")
            await expect(77, "update --yes", shell, says: "--recover")
            await expect(0, "update --recover --yes", shell, says: "no changes")
        }
    }

    // MARK: Backups

    @Test func createPreviewDoesNotHideBackups() async throws {
        try await with { shell in
            let uid = try shell.uid
            try await MatrixSituation.onlyPreviewed.arrange(Self.local, machine: "", in: shell)
            try await shell.require("restore --yes")
            #expect(try shell.uid == uid)
        }
    }

    @Test func backupsOfAnEarlierClusterCanBeListedAndDeleted() async throws {
        try await with { shell in
            let uid = try shell.uid
            try await MatrixSituation.createdAgain.arrange(Self.local, machine: "", in: shell)
            #expect(await shell.run("get", "backups", "demo").output.contains("earlier cluster \(uid)"))
            await expect(66, "restore --yes", shell, says: "--from demo --backup")
            #expect(await shell.run("restore", "cluster", "copy", "--from", "demo", "--yes").code == 66)
            await expect(0, "delete --uid \(uid) --delete-backups --yes", shell, says: "removed its backups")
            #expect(await shell.run("get", "backups", "demo").output == "no backups\n")
            await expect(0, "validate", shell)
        }
    }

    @Test func restoreAfterDeleteKeepsRotatedKeys() async throws {
        try await with { shell in
            let store = FileStateStore(root: "\(shell.folder)/state", keyFile: KeyFile(path: "\(shell.folder)/key"))
            try await shell.require("rotate --login-key --yes")
            let secrets = try await store.readSecrets("demo")
            for line in ["delete --yes", "restore --yes"] { try await shell.require(line) }
            #expect(try await store.readSecrets("demo") == secrets)
            #expect(!shell.simulator.changes.all("api delete ConfigMap/extension-apiserver-authentication").isEmpty)
        }
    }

    @Test func backupsOpenWithTheStoresNewKey() async throws {
        try await with { shell in
            var shell = shell
            try #require(await shell.run("state", "rotate-key", "--new-key-file", "\(shell.folder)/new-key").code == 0)
            try shell.remove("key")
            shell.environment["SLIPWAY_KEY_FILE"] = "\(shell.folder)/new-key"
            await expect(0, "delete --yes", shell)
            await expect(0, "restore --yes", shell)
        }
    }

    @Test(arguments: ["reconcile", "rolling-update"]) func otherCommandsCanFinishARestore(_ command: String) async throws {
        try await with { shell in
            await shell.runFailing(at: "kube-apiserver.service && systemctl start", "restore", "cluster", "demo", "--yes")
            #expect(try await state(shell).restoring != nil)
            try await shell.require("\(command) --yes")
            #expect(try await state(shell).restoring == nil)
        }
    }

    @Test(arguments: ["pools.nodes.update.drainTimeout=1m", "cloud.hosts.login.user=admin"])
    func rotationOnHostsLeavesNothingToUpdate(after assignment: String) async throws {
        try await MatrixCluster(provider: .hosts, controlPlaneCount: 1).withCopy { shell in
            try await shell.require("set cloud.hosts.login.user=ops")
            try await shell.require("update --yes")
            try await shell.require("set", assignment)
            try await shell.require("rotate --encryption-key --yes")
            let run = await shell.run(Shell.arguments("update"))
            #expect((run.output + run.messages).contains("no changes"), "\(run.output)")
        }
    }
}
