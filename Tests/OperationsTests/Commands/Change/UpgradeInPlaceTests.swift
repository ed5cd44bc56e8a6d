import ClusterModel
import Foundation
import Planning
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// On a provider that can't create machines, an upgrade happens on the existing ones.
@Suite struct UpgradeInPlaceTests {
    private static let old = KubernetesVersion(major: 1, minor: 35, patch: 6)
    private static let new = KubernetesVersion(major: 1, minor: 36, patch: 3)
    private static let otherWorker = "demo-nodes-b-2"

    private static func cluster(_ version: KubernetesVersion) -> Cluster {
        var cluster = Fixtures.cluster(workers: 2, zones: ["local-a", "local-b", "local-c"])
        cluster.spec.cloud.provider = .simulatedHosts
        cluster.spec.kubernetesVersion = version
        cluster.spec.controlPlane.count = 3
        cluster.spec.addons = [AddonSpec(name: AddonSpec.dns)]
        return cluster
    }

    private static let hosts = CreatedCluster(cluster(old), provider: .simulatedHosts, versions: [old, new])

    @discardableResult
    private func upgrade(_ harness: Harness) async throws -> [Step] {
        try await UpgradeCluster(harness.context)("demo", yes: true) { _ in }.flatMap(\.plan.steps)
    }

    @discardableResult
    private func roll(_ harness: Harness, to version: KubernetesVersion = new, _ selection: RollSelection = .differing) async throws -> Plan
    {
        try await RollCluster(harness.context)(
            "demo", spec: Self.cluster(version), options: RollCluster.Options(selection: selection), yes: true
        ) { _ in }.plan
    }

    /// Returns the kubelet version of each machine.
    private func releases(_ harness: Harness) -> [String: String] {
        harness.simulator.with { $0.machines.compactMapValues(\.kubeletRelease) }
    }

    private func expectUpgraded(_ harness: Harness, sourceLocation: SourceLocation = #_sourceLocation) async throws {
        #expect(Set(releases(harness).values) == ["1.36.3"], sourceLocation: sourceLocation)
        #expect(
            harness.simulator.with { $0.made.count == 5 && $0.machines.count == 5 }, "no machine is created", sourceLocation: sourceLocation
        )
        #expect(try await harness.validate() == [:], sourceLocation: sourceLocation)
        #expect(try await harness.update().plan.isEmpty, sourceLocation: sourceLocation)
        #expect(try await !harness.state().isBetweenReleases, sourceLocation: sourceLocation)
    }

    /// Runs an upgrade that fails at the first call with this prefix.
    private func upgrade(_ harness: Harness, failingAt prefix: String) async {
        harness.simulator.fail { call, _ in call.hasPrefix(prefix) ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil }
        await #expect(throws: (any Error).self) { try await upgrade(harness) }
        harness.simulator.fail(nil)
    }

    @Test func machinesUpgradeOneAtATimeControlPlaneFirst() async throws {
        try await Self.hosts.copy { harness in
            harness.simulator.changes.clear()
            let steps = try await upgrade(harness)
            #expect(!steps.contains { $0.action.kind == .cloud })
            let order = harness.simulator.changes.all.compactMap { change -> String? in
                if change.hasPrefix("api apply Deployment/coredns") { return "add-on" }
                return change.firstMatch(of: /^run on demo-([a-z-]+-\d): systemctl (stop|show .*reset-failed) .*kubelet/)
                    .map { "\($0.2 == "stop" ? "stop" : "start") \($0.1)" }
            }
            let turns = { (names: [String]) in names.flatMap { ["stop \($0)", "start \($0)"] } }
            #expect(
                order == turns(["control-plane-a-1", "control-plane-a-2", "control-plane-a-3"]) + ["add-on"]
                    + turns(["nodes-a-1", "nodes-b-2"]))
            try await expectUpgraded(harness)
            #expect(try await upgrade(harness).isEmpty)
        }
    }

    @Test func rollOfAllRestartsEveryMachine() async throws {
        try await Self.hosts.copy { harness in
            let plan = try await roll(harness, to: Self.old, .all)
            #expect(!plan.steps.contains { $0.action.kind == .cloud || $0.action.name == .installBinaries })
            #expect(plan.steps.count { $0.action.name == .drainNode } == 5)
            #expect(plan.questions.count == 5 && plan.questions.values.allSatisfy { $0.hasSuffix("and change it?") })
            #expect(try await harness.validate() == [:])
        }
    }

    /// The last machine is a special case, because by then nothing else differs from the spec.
    @Test(arguments: [Harness.controlPlaneNode, otherWorker])
    func rebootDuringBinarySwapStartsNeitherVersion(machine: String) async throws {
        try await Self.hosts.copy { harness in
            await upgrade(harness, failingAt: "run on \(machine): mv -fT")
            let cluster = try await harness.state().identity
            try await harness.simulator.stopMachine(cluster, name: machine)
            _ = try await harness.simulator.startMachine(cluster, name: machine)
            let services = try #require(harness.simulator.with { $0.machines[machine]?.services })
            #expect([NodeService.kubelet, .proxy, .apiserver].allSatisfy { services[$0] != .active })
            try await upgrade(harness)
            try await expectUpgraded(harness)
        }
    }

    @Test func halfCreatedControlPlaneNodeIsUpgradedBeforeWorkers() async throws {
        try await Self.hosts.copy { harness in
            var more = Self.cluster(Self.old)
            more.spec.controlPlane.count = 5
            harness.simulator.fail { call, isAfter in
                isAfter && call.hasPrefix("createMachine") ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
            }
            let wanted = more
            await #expect(throws: (any Error).self) { _ = try await harness.update(wanted) }
            harness.simulator.fail(nil)
            more.spec.kubernetesVersion = Self.new
            let last = try await RollCluster(harness.context)("demo", spec: more, yes: true) { _ in }.plan
            #expect(last.steps.count { $0.action.name == .drainNode } == 4, "the two that came late, then the workers")
            #expect(Set(releases(harness).values) == ["1.36.3"])
        }
    }

    @Test func failedMachineStopsUpgradeOfOthers() async throws {
        try await Self.hosts.copy { harness in
            for _ in 1...2 {
                await upgrade(harness, failingAt: "run on \(Harness.controlPlaneNode): systemctl show --property=Id,ActiveState")
            }
            #expect(Set(releases(harness).values) == ["1.35.6"])
            let begun = try await harness.state().machines.values.filter { $0.version == nil }
            #expect(begun.map(\.name) == [Harness.controlPlaneNode])
        }
    }

    @Test(arguments: [Harness.controlPlaneNode, Harness.worker]) func stoppedMachineIsStartedAndThenUpgraded(machine: String) async throws {
        try await Self.hosts.copy { harness in
            try await harness.simulator.stopMachine(try await harness.state().identity, name: machine)
            try await roll(harness)
            try await expectUpgraded(harness)
        }
    }

    @Test func poolShrinksOnlyAfterHalfUpgradedWorkerIsHealthy() async throws {
        try await Self.hosts.copy { harness in
            await upgrade(harness, failingAt: "run on \(Harness.worker): mv -fT")
            var fewer = Self.cluster(Self.new)
            fewer.spec.pools[0].count = 1
            let steps = try await harness.update(fewer).plan.steps
            let cordon = try #require(steps.first { $0.action.name == .cordonNode })
            #expect(cordon.address.name == Self.otherWorker && cordon.after.contains("node/\(Harness.worker)#validate-node"))
        }
    }

    @Test func outdatedContentOfLeavingMachinesDoesNotBlockHalfUpgradedControlPlaneNode() async throws {
        try await Self.hosts.copy { harness in
            let kept = "demo-control-plane-a-3"
            try await harness.context.locked("demo", "upgrade") { try await $0.record(.machineUpgrading(name: kept)) }
            var fewer = Self.cluster(Self.old)
            fewer.spec.controlPlane.count = 1
            // This changes the kubelet's configuration on every machine.
            fewer.spec.addons = []
            let steps = try await harness.update(fewer).plan.steps.map(\.id)
            #expect(steps.contains("node/\(kept)#validate-node"))
            #expect(try await harness.state().machines.controlPlane.map(\.name) == [kept])
        }
    }

    /// Each machine gets its content in its own turn, so the first one is checked while the others still have the old content.
    @Test func upgradeAlsoDeliversAPendingChangeOfContent() async throws {
        try await Self.hosts.copy { harness in
            var edited = Self.cluster(Self.old)
            // This changes the kubelet's configuration on every machine.
            edited.spec.addons = []
            _ = try await ReplaceSpec(harness.context)(edited)
            try await upgrade(harness)
            try await expectUpgraded(harness)
        }
    }

    @Test func leavingMachineOutsideEtcdDoesNotBlockHalfUpgradedControlPlaneNode() async throws {
        try await Self.hosts.copy { harness in
            let kept = "demo-control-plane-a-3"
            var fewer = Self.cluster(Self.old)
            fewer.spec.controlPlane.count = 1
            harness.events.watch { if $0.kind == .stepDone, $0.action == .leaveEtcd { harness.interrupt.request() } }
            await #expect(throws: (any Error).self) { _ = try await harness.update(fewer) }

            let later = harness.other(store: "state")
            try await later.context.locked("demo", "upgrade") { try await $0.record(.machineUpgrading(name: kept)) }
            #expect(try await later.state().machines.controlPlane.count == 3)
            let steps = try await later.update(fewer).plan.steps.map(\.id)
            #expect(steps.contains("node/\(kept)#validate-node"))
            #expect(try await later.state().machines.controlPlane.map(\.name) == [kept])
            #expect(try await later.validate() == [:])
        }
    }

    @Test func failedWorkerIsUpgradedBeforeAddOns() async throws {
        try await Self.hosts.copy { harness in
            harness.simulator.machine(Self.otherWorker) { $0.services[.kubelet] = .failed }
            let addon = try #require(try await roll(harness).steps.first { $0.action.name == .applyAddon })
            #expect(addon.after.contains("node/\(Self.otherWorker)#validate-node"))
            try await expectUpgraded(harness)
        }
    }

    @Test func recoveryKeepsStoppedWorkersRelease() async throws {
        try await Self.hosts.copy { harness in
            let copy = try FolderCopy(of: harness.store.root)
            await upgrade(harness, failingAt: "run on demo-control-plane-a-2: systemctl stop")
            try await harness.simulator.stopMachine(try await harness.state().identity, name: Self.otherWorker)
            try harness.restoreStore(copy)
            var context = harness.context
            context.recovery = RecoveryRequest()
            _ = try await UpdateCluster(context)("demo", yes: true) { _ in }
            #expect(releases(harness)[Self.otherWorker] == "1.35.6")
            try await upgrade(harness)
            try await expectUpgraded(harness)
        }
    }

    @Test func releaseMissingFromSourceStopsNoService() async throws {
        try await Self.hosts.copy { harness in
            await #expect(throws: SlipwayError.self) { try await roll(harness, to: KubernetesVersion(major: 1, minor: 35, patch: 99)) }
            #expect(!harness.simulator.changes.all.contains { $0.contains("systemctl stop") })
            try await harness.update(Self.cluster(Self.old))
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func startFromOlderStoreCopyDoesNotDowngrade() async throws {
        try await Self.hosts.copy { harness in
            let copy = try FolderCopy(of: harness.store.root)
            try await upgrade(harness)
            _ = try await StopCluster(harness.context)("demo", yes: true) { _ in }
            try harness.restoreStore(copy)
            try await harness.forgetAppliedSerial()
            harness.simulator.changes.clear()
            await #expect(throws: (any Error).self) { try await StartCluster(harness.context)("demo", yes: true) { _ in } }
            #expect(!harness.simulator.changes.all.contains { $0.hasPrefix("upload to") })
            var context = harness.context
            context.recovery = RecoveryRequest()
            _ = try await UpdateCluster(context)("demo", yes: true) { _ in }
            try await expectUpgraded(harness)
        }
    }

    @Test func updateFromOlderStoreCopyDoesNotDowngrade() async throws {
        try await Self.hosts.copy { harness in
            let copy = try FolderCopy(of: harness.store.root)
            try await upgrade(harness)
            try harness.restoreStore(copy)
            let error = try await expectError(.refused) { try await harness.update() }
            #expect(error.cause.contains("was upgraded to Kubernetes 1.36.3 after it") && error.hint?.hasSuffix("--recover") == true)
            var context = harness.context
            context.recovery = RecoveryRequest()
            #expect(try await UpdateCluster(context)("demo", yes: true) { _ in }.plan.isEmpty)
            try await expectUpgraded(harness)
        }
    }
}
