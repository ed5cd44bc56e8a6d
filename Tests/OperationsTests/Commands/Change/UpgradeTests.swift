import ClusterModel
import Foundation
import Planning
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// Upgrading a cluster to the next Kubernetes release.
@Suite struct UpgradeTests {
    private static let old = KubernetesVersion(major: 1, minor: 35, patch: 6)
    private static let new = KubernetesVersion(major: 1, minor: 36, patch: 3)

    private static func cluster(controlPlane: Int) -> Cluster {
        var cluster = Fixtures.cluster(workers: 2, zones: ["local-a", "local-b", "local-c"])
        cluster.spec.kubernetesVersion = old
        cluster.spec.controlPlane.count = controlPlane
        cluster.spec.addons = [AddonSpec(name: AddonSpec.dns)]
        return cluster
    }

    private static let one = CreatedCluster(cluster(controlPlane: 1), versions: [old, new])
    private static let three = CreatedCluster(cluster(controlPlane: 3), versions: [old, new])

    private func upgrade(
        _ harness: Harness, _ options: UpgradeCluster.Options = UpgradeCluster.Options(), yes: Bool = true
    ) async throws -> [OperationResult] {
        try await UpgradeCluster(harness.context)("demo", options: options, yes: yes) { _ in }
    }

    /// Returns the distinct releases installed on the machines.
    private func releases(_ harness: Harness) -> Set<String> {
        harness.simulator.with { contents in
            Set(
                contents.machines.values.map {
                    $0.files["/opt/slipway/bin/.version"]?.text.split(separator: "\n").first.map(String.init) ?? ""
                })
        }
    }

    @Test func upgradeFinishesACreateThatWasKilledAsEtcdFormed() async throws {
        try await Harness.with(simulator: Simulator(isIsolated: true, versions: [Self.old, Self.new])) { harness in
            try await harness.killCreateAsEtcdForms(Self.cluster(controlPlane: 1))
            _ = try await upgrade(harness)
            #expect(releases(harness) == ["\(Self.new)"])
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func updateWarnsThatOnlyControlPlaneNodeWillBeReplaced() async throws {
        try await Self.one.copy { harness in
            var newer = Self.cluster(controlPlane: 1)
            newer.spec.kubernetesVersion = Self.new
            let warnings = try await harness.update(newer).plan.warnings
            #expect(warnings.contains { $0.hasPrefix(Harness.controlPlaneNode) && $0.contains("needs new machines") })

            _ = try await upgrade(harness)
            let messages = harness.events.all.map(\.message)
            #expect(messages.contains("continuing the upgrade to Kubernetes 1.36.3"))
            #expect(messages.contains { $0.contains("everything as it was") }, "no machine had the new release yet")
        }
    }

    @Test func upgradeOfLockedClusterFailsBeforeEtcdBackup() async throws {
        try await Self.one.copy { harness in
            let other = try await harness.store.lock(
                "demo", as: .current(operation: "test", version: "0"), timeout: .zero, waiting: { _ in })
            try await expectError(.tryAgain) { _ = try await upgrade(harness) }
            await other.release()
            #expect(!harness.events.all.contains { $0.message.hasPrefix("backup ") })
        }
    }

    @Test(arguments: [1, 3]) func everyMachineIsReplacedControlPlaneNodesFirst(controlPlane: Int) async throws {
        try await (controlPlane == 1 ? Self.one : Self.three).copy { harness in
            let preview = try await upgrade(harness, yes: false)
            #expect(preview.count == 1 && preview[0].report == nil && releases(harness) == ["1.35.6"])
            #expect(preview[0].plan.steps.contains { $0.action.name == .deleteMachine }, "the preview shows the replacements")
            harness.simulator.changes.clear()
            let results = try await upgrade(harness)
            #expect(releases(harness) == ["1.36.3"])
            #expect(try await harness.validate() == [:])
            #expect(try await harness.update().plan.isEmpty)
            let steps = try #require(results.last).plan.steps
            let lastControlPlaneNode = try #require(steps.lastIndex { $0.id.contains("control-plane") && $0.action.name == .deleteMachine })
            let firstWorker = try #require(steps.firstIndex { $0.id.contains("nodes") && $0.action.name == .createMachine })
            #expect(lastControlPlaneNode < firstWorker, "no worker is ahead of the API servers")
            let addon = try #require(steps.firstIndex { $0.action.name == .applyAddon })
            #expect(lastControlPlaneNode < addon && addon < firstWorker, "nor is an add-on, and new workers have its image")
            #expect(try await nameServer(harness) == "registry.k8s.io/coredns/coredns:v1.14.2")
            #expect(try await Inspect(harness.context).backups("demo").isEmpty == false, "a backup was taken")
            #expect(try await upgrade(harness).isEmpty)
        }
    }

    @Test func lostControlPlaneNodeLetsNoWorkerGetAhead() async throws {
        try await Self.three.copy { harness in
            harness.simulator.with { $0.machines[Harness.controlPlaneNode] = nil }
            var wanted = Self.cluster(controlPlane: 3)
            wanted.spec.kubernetesVersion = Self.new
            harness.simulator.changes.clear()
            _ = try await RollCluster(harness.context)("demo", spec: wanted, yes: true) { _ in }
            let created = harness.simulator.changes.all("createMachine")
            let ofControlPlane = created.map { $0.contains("control-plane") }
            #expect(ofControlPlane == [true, true, true, false, false], "\(created)")
            #expect(releases(harness) == ["1.36.3"])
        }
    }

    @Test(arguments: [true, false]) func missingWorkerGetsTheNewReleaseAfterTheControlPlane(isLost: Bool) async throws {
        try await Self.one.copy { harness in
            var wanted = Self.cluster(controlPlane: 1)
            wanted.spec.kubernetesVersion = Self.new
            if isLost {
                let worker = try #require(try await harness.state().machines.values.first { $0.role == .worker })
                harness.simulator.with { $0.machines[worker.name] = nil }
            } else {
                wanted.spec.pools[0].count = 3
            }
            harness.simulator.changes.clear()
            _ = try await RollCluster(harness.context)("demo", spec: wanted, yes: true) { _ in }
            let created = harness.simulator.changes.all("createMachine")
            #expect(created.map { $0.contains("control-plane") } == [true, false, false] + (isLost ? [] : [false]), "\(created)")
            #expect(releases(harness) == ["1.36.3"])
            #expect(try await harness.validate() == [:])
        }
    }

    /// Storing a new version changes no machine, and an update keeps each machine's release.
    @Test func updateDoesNotStartUpgrade() async throws {
        try await Self.three.copy { harness in
            var wanted = try await harness.state().desired
            wanted.spec.kubernetesVersion = Self.new
            _ = try await ReplaceSpec(harness.context)(wanted)
            let plan = try await harness.update().plan
            #expect(plan.newMachines.isEmpty && plan.steps.allSatisfy { [.storeRecoveryBundle, .applyManifests].contains($0.action.name) })
            #expect(plan.warnings.contains { $0.contains("kubernetesVersion") }, "\(plan.warnings)")
            #expect(releases(harness) == ["1.35.6"])
            #expect(try await harness.validate() == [:], "mixed, as planned")
            #expect(try await nameServer(harness) == "registry.k8s.io/coredns/coredns:v1.13.1")
            // A worker that is added meanwhile is not ahead of the control plane.
            wanted.spec.pools[0].count += 1
            try await harness.update(wanted)
            #expect(releases(harness) == ["1.35.6"])
            let error = try await expectError(.refused) {
                _ = try await RollCluster(harness.context)(
                    "demo", options: RollCluster.Options(selection: .pool("nodes")), yes: true
                ) { _ in }
            }
            #expect(error.cause.contains("no worker may be ahead"))
            // The version can be reverted while no machine has been rolled.
            wanted.spec.kubernetesVersion = Self.old
            _ = try await ReplaceSpec(harness.context)(wanted)
            #expect(try await harness.state().machines.values.allSatisfy { $0.version == nil })
        }
    }

    /// Add-ons for a later release may need APIs that an older API server doesn't serve.
    @Test func addOnVersionsFollowOldestControlPlaneNode() async throws {
        try await Self.three.copy { harness in
            var wanted = try await harness.state().desired
            wanted.spec.kubernetesVersion = Self.new
            _ = try await ReplaceSpec(harness.context)(wanted)
            let old = try await nameServer(harness)
            for machine in try await harness.state().machines.values.filter({ $0.role == .controlPlane }).map(\.name).sorted() {
                #expect(try await nameServer(harness) == old)
                _ = try await RollCluster(harness.context)(
                    "demo", options: RollCluster.Options(selection: .machine(machine)), yes: true
                ) { _ in }
                #expect(try await harness.validate() == [:])
            }
            #expect(try await nameServer(harness) != old)
            #expect(try await harness.update().plan.isEmpty)
        }
    }

    /// Returns the cluster's CoreDNS image.
    private func nameServer(_ harness: Harness) async throws -> String? {
        let uid = try await harness.uid
        let deployment = harness.simulator.with { $0.networks[uid]?.objects["Deployment/kube-system/coredns"] }
        return deployment?["spec"]?["template"]?["spec"]?["containers"]?.elements.first?["image"]?.text
    }

    @Test func downgradeAndMinorSkipAreRefused() async throws {
        try await Self.one.copy { harness in
            _ = try await upgrade(harness)
            var wanted = try await harness.state().desired
            wanted.spec.kubernetesVersion = Self.old
            let back = try await expectError(.refused) { _ = try await harness.update(wanted) }
            #expect(back.cause.contains("Kubernetes cannot be downgraded"))
        }
        try await Harness.withCluster { harness in
            let across = try await expectError(.refused) { _ = try await upgrade(harness, UpgradeCluster.Options(version: Self.new)) }
            #expect(across.cause.contains("an upgrade from 1.20.2 to 1.36.3 has to pass through 1.21"))
            #expect(try await upgrade(harness).isEmpty, "its minor release has no newer patch")
        }
    }

    @Test func clientsOfRemovedAPIsBlockUpgrade() async throws {
        try await Self.three.copy { harness in
            harness.simulator.network(try await harness.uid) { network in
                network.metrics = """
                    # TYPE apiserver_requested_deprecated_apis gauge
                    apiserver_requested_deprecated_apis{group="flow.example",removed_release="1.36",resource="flows",subresource="",version="v1beta1"} 1
                    apiserver_requested_deprecated_apis{group="",removed_release="",resource="endpoints",subresource="",version="v1"} 1
                    apiserver_requested_deprecated_apis{group="later",removed_release="1.38",resource="things",subresource="",version="v1"} 1

                    """
            }
            harness.simulator.changes.clear()
            let error = try await expectError(.refused) { _ = try await upgrade(harness) }
            #expect(error.cause.contains("flow.example/v1beta1 flows (removed in 1.36)") && !error.cause.contains("things"))
            #expect(harness.simulator.changes.all.isEmpty, "nothing was touched")
            _ = try await upgrade(harness, UpgradeCluster.Options(breaksClients: true))
            #expect(releases(harness) == ["1.36.3"])
        }
    }

    private static var next: Cluster {
        var cluster = cluster(controlPlane: 1)
        cluster.spec.kubernetesVersion = new
        return cluster
    }

    /// Runs a roll to the next release that fails at the first call with this prefix.
    private func roll(_ harness: Harness, failingAt prefix: String) async {
        harness.simulator.fail { call, _ in call.hasPrefix(prefix) ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil }
        await #expect(throws: (any Error).self) { _ = try await RollCluster(harness.context)("demo", spec: Self.next, yes: true) { _ in } }
        harness.simulator.fail(nil)
    }

    @Test func resumedUpgradeAppliesAddOnsBeforeWorkers() async throws {
        try await Self.one.copy { harness in
            await roll(harness, failingAt: "api apply Deployment/coredns")
            let steps = try await RollCluster(harness.context)("demo", yes: true) { _ in }.plan.steps
            let waits = steps.filter { $0.action.name == .createMachine }.map { $0.after.contains("addon/dns#apply-addon") }
            #expect(waits == [true, true] && releases(harness) == ["1.36.3"])
        }
    }

    /// The other worker is cordoned, so it can't take pods either.
    @Test(arguments: [(true, false), (false, false), (false, true)])
    func unhealthyWorkerDoesNotBlockUpgrade(isReady: Bool, hasSSH: Bool) async throws {
        try await Self.one.copy { harness in
            let sick = "demo-nodes-b-2"
            harness.simulator.machine(sick) { machine in
                machine.hangs = !hasSSH
                if !isReady { machine.services[.kubelet] = .failed }
            }
            harness.simulator.network(try await harness.uid) { network in
                for index in network.nodes.indices { network.nodes[index].unschedulable = network.nodes[index].name == Harness.worker }
            }
            let steps = try await RollCluster(harness.context)("demo", spec: Self.next, yes: true) { _ in }.plan.steps
            let addon = try #require(steps.first { $0.action.name == .applyAddon })
            #expect(addon.after.contains("machine/\(sick)#delete-machine") == !isReady)
            #expect(releases(harness) == ["1.36.3"])
        }
    }

    /// New workers wait for the add-ons, and a DaemonSet waits for this worker's node to be deleted.
    @Test(arguments: [false, true]) func failedSurplusWorkerIsRemovedWithoutWaitingForNewOnes(hasSSH: Bool) async throws {
        try await Self.one.copy { harness in
            harness.simulator.machine(Harness.worker) { machine in
                machine.hangs = !hasSSH
                machine.services[.kubelet] = .failed
            }
            var wanted = Self.next
            wanted.spec.pools[0].count = 1
            let steps = try await RollCluster(harness.context)("demo", spec: wanted, yes: true) { _ in }.plan.steps
            let before = steps.filter { $0.address.name == Harness.worker }.flatMap(\.after)
            #expect(!before.isEmpty && !before.contains { $0.hasSuffix("#admit-node") }, "\(before)")
            #expect(releases(harness) == ["1.36.3"])
        }
    }

    @Test func deadWorkerWithReplacementDoesNotWaitForAddOns() async throws {
        try await Self.one.copy { harness in
            harness.simulator.machine(Harness.worker) { $0.services[.kubelet] = .failed }
            await roll(harness, failingAt: "api delete node \(Harness.worker)")
            let steps = try await RollCluster(harness.context)("demo", yes: true) { _ in }.plan.steps
            #expect(steps.contains { $0.action.name == .applyAddon })
            #expect(steps.first { $0.id == "node/\(Harness.worker)#delete-node" }?.after == [])
        }
    }

    /// Both commands begin with an update, which would wait for the worker's login.
    @Test(arguments: [false, true]) func unreachableWorkerBlocksNeitherUpgradeNorReconcile(isUpgrade: Bool) async throws {
        try await Self.one.copy { harness in
            harness.simulator.machine(Harness.worker) { $0.hangs = true }
            if isUpgrade {
                _ = try await upgrade(harness)
            } else {
                _ = try await ReplaceSpec(harness.context)(Self.next)
                _ = try await ReconcileCluster(harness.context)("demo", yes: true) { _ in }
            }
            #expect(releases(harness) == ["1.36.3"])
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func specFileRevertsReleaseThatNoMachineHas() async throws {
        try await Self.one.copy { harness in
            await roll(harness, failingAt: "createMachine")
            let before = Self.cluster(controlPlane: 1)
            try await harness.update(before, yes: false)
            _ = try await ReplaceSpec(harness.context)(before)
            _ = try await ReconcileCluster(harness.context)("demo", yes: true) { _ in }
            #expect(releases(harness) == ["1.35.6"])
            #expect(try await harness.validate() == [:])
        }
    }
}
