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
    private func upgrade(_ bench: Bench) async throws -> [Step] {
        try await UpgradeCluster(bench.context)("demo", yes: true) { _ in }.flatMap(\.plan.steps)
    }

    @discardableResult
    private func roll(_ bench: Bench, to version: KubernetesVersion = new, _ selection: RollSelection = .differing) async throws -> Plan {
        try await RollCluster(bench.context)(
            "demo", spec: Self.cluster(version), options: RollCluster.Options(selection: selection), yes: true
        ) { _ in }.plan
    }

    /// Returns the kubelet version of each machine.
    private func releases(_ bench: Bench) -> [String: String] { bench.world.with { $0.machines.compactMapValues(\.kubeletRelease) } }

    private func expectUpgraded(_ bench: Bench, sourceLocation: SourceLocation = #_sourceLocation) async throws {
        #expect(Set(releases(bench).values) == ["1.36.3"], sourceLocation: sourceLocation)
        #expect(bench.world.with { $0.made.count == 5 && $0.machines.count == 5 }, "no machine is created", sourceLocation: sourceLocation)
        #expect(try await bench.validate() == [:], sourceLocation: sourceLocation)
        #expect(try await bench.update().plan.isEmpty, sourceLocation: sourceLocation)
        #expect(try await !bench.state().isBetweenReleases, sourceLocation: sourceLocation)
    }

    /// Runs an upgrade that fails at the first call with this prefix.
    private func upgrade(_ bench: Bench, failingAt prefix: String) async {
        bench.world.fail { call, _ in call.hasPrefix(prefix) ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil }
        await #expect(throws: (any Error).self) { try await upgrade(bench) }
        bench.world.fail(nil)
    }

    @Test func machinesUpgradeOneAtATimeControlPlaneFirst() async throws {
        try await Self.hosts.copy { bench in
            bench.world.changes.clear()
            let steps = try await upgrade(bench)
            #expect(!steps.contains { $0.action.kind == .cloud })
            let order = bench.world.changes.all.compactMap { change -> String? in
                if change.hasPrefix("api apply Deployment/coredns") { return "add-on" }
                return change.firstMatch(of: /^run on demo-([a-z-]+-\d): systemctl (stop|reset-failed) .*kubelet/)
                    .map { "\($0.2 == "stop" ? "stop" : "start") \($0.1)" }
            }
            let turns = { (names: [String]) in names.flatMap { ["stop \($0)", "start \($0)"] } }
            #expect(
                order == turns(["control-plane-a-1", "control-plane-a-2", "control-plane-a-3"]) + ["add-on"]
                    + turns(["nodes-a-1", "nodes-b-2"]))
            try await expectUpgraded(bench)
            #expect(try await upgrade(bench).isEmpty)
        }
    }

    @Test func rollOfAllRestartsEveryMachine() async throws {
        try await Self.hosts.copy { bench in
            let plan = try await roll(bench, to: Self.old, .all)
            #expect(!plan.steps.contains { $0.action.kind == .cloud || $0.action.name == .installBinaries })
            #expect(plan.steps.count { $0.action.name == .drainNode } == 5)
            #expect(plan.questions.count == 5 && plan.questions.values.allSatisfy { $0.hasSuffix("and change it?") })
            #expect(try await bench.validate() == [:])
        }
    }

    /// The last machine is a special case, because by then nothing else differs from the spec.
    @Test(arguments: [Bench.controlPlaneNode, otherWorker])
    func rebootDuringBinarySwapStartsNeitherVersion(machine: String) async throws {
        try await Self.hosts.copy { bench in
            await upgrade(bench, failingAt: "run on \(machine): mv -fT")
            let cluster = try await bench.state().identity
            try await bench.world.stopMachine(cluster, name: machine)
            _ = try await bench.world.startMachine(cluster, name: machine)
            let services = try #require(bench.world.with { $0.machines[machine]?.services })
            #expect([NodeService.kubelet, .proxy, .apiserver].allSatisfy { services[$0] != "active" })
            try await upgrade(bench)
            try await expectUpgraded(bench)
        }
    }

    @Test func halfCreatedControlPlaneNodeIsUpgradedBeforeWorkers() async throws {
        try await Self.hosts.copy { bench in
            var more = Self.cluster(Self.old)
            more.spec.controlPlane.count = 5
            bench.world.fail { call, isAfter in
                isAfter && call.hasPrefix("createMachine") ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
            }
            let wanted = more
            await #expect(throws: (any Error).self) { _ = try await bench.update(wanted) }
            bench.world.fail(nil)
            more.spec.kubernetesVersion = Self.new
            let last = try await RollCluster(bench.context)("demo", spec: more, yes: true) { _ in }.plan
            #expect(last.steps.count { $0.action.name == .drainNode } == 4, "the two that came late, then the workers")
            #expect(Set(releases(bench).values) == ["1.36.3"])
        }
    }

    @Test func failedMachineStopsUpgradeOfOthers() async throws {
        try await Self.hosts.copy { bench in
            for _ in 1...2 { await upgrade(bench, failingAt: "run on \(Bench.controlPlaneNode): systemctl reset-failed") }
            #expect(Set(releases(bench).values) == ["1.35.6"])
            let begun = try await bench.state().machines.values.filter { $0.version == nil }
            #expect(begun.map(\.name) == [Bench.controlPlaneNode])
        }
    }

    @Test(arguments: [Bench.controlPlaneNode, Bench.worker]) func stoppedMachineIsStartedAndThenUpgraded(machine: String) async throws {
        try await Self.hosts.copy { bench in
            try await bench.world.stopMachine(try await bench.state().identity, name: machine)
            try await roll(bench)
            try await expectUpgraded(bench)
        }
    }

    @Test func poolShrinksOnlyAfterHalfUpgradedWorkerIsHealthy() async throws {
        try await Self.hosts.copy { bench in
            await upgrade(bench, failingAt: "run on \(Bench.worker): mv -fT")
            var fewer = Self.cluster(Self.new)
            fewer.spec.pools[0].count = 1
            let steps = try await bench.update(fewer).plan.steps
            let cordon = try #require(steps.first { $0.action.name == .cordonNode })
            #expect(cordon.address.name == Self.otherWorker && cordon.after.contains("node/\(Bench.worker)#validate-node"))
        }
    }

    @Test func failedWorkerIsUpgradedBeforeAddOns() async throws {
        try await Self.hosts.copy { bench in
            bench.world.machine(Self.otherWorker) { $0.services[.kubelet] = "failed" }
            let addon = try #require(try await roll(bench).steps.first { $0.action.name == .applyAddon })
            #expect(addon.after.contains("node/\(Self.otherWorker)#validate-node"))
            try await expectUpgraded(bench)
        }
    }

    @Test func recoveryKeepsStoppedWorkersRelease() async throws {
        try await Self.hosts.copy { bench in
            let copy = try FolderCopy(of: bench.store.root)
            await upgrade(bench, failingAt: "run on demo-control-plane-a-2: systemctl stop")
            try await bench.world.stopMachine(try await bench.state().identity, name: Self.otherWorker)
            try bench.putBack(copy)
            var context = bench.context
            context.recovery = RecoveryRequest()
            _ = try await UpdateCluster(context)("demo", yes: true) { _ in }
            #expect(releases(bench)[Self.otherWorker] == "1.35.6")
            try await upgrade(bench)
            try await expectUpgraded(bench)
        }
    }

    @Test func releaseMissingFromSourceStopsNoService() async throws {
        try await Self.hosts.copy { bench in
            await #expect(throws: SlipwayError.self) { try await roll(bench, to: KubernetesVersion(major: 1, minor: 35, patch: 99)) }
            #expect(!bench.world.changes.all.contains { $0.contains("systemctl stop") })
            try await bench.update(Self.cluster(Self.old))
            #expect(try await bench.validate() == [:])
        }
    }

    @Test func startFromOlderStoreCopyDoesNotDowngrade() async throws {
        try await Self.hosts.copy { bench in
            let copy = try FolderCopy(of: bench.store.root)
            try await upgrade(bench)
            _ = try await StopCluster(bench.context)("demo", yes: true) { _ in }
            try bench.putBack(copy)
            try await bench.forgetAppliedSerial()
            bench.world.changes.clear()
            await #expect(throws: (any Error).self) { try await StartCluster(bench.context)("demo", yes: true) { _ in } }
            #expect(!bench.world.changes.all.contains { $0.hasPrefix("upload to") })
            var context = bench.context
            context.recovery = RecoveryRequest()
            _ = try await UpdateCluster(context)("demo", yes: true) { _ in }
            try await expectUpgraded(bench)
        }
    }

    @Test func updateFromOlderStoreCopyDoesNotDowngrade() async throws {
        try await Self.hosts.copy { bench in
            let copy = try FolderCopy(of: bench.store.root)
            try await upgrade(bench)
            try bench.putBack(copy)
            let error = try await expectError(.refused) { try await bench.update() }
            #expect(error.cause.contains("was upgraded to Kubernetes 1.36.3 after it") && error.hint?.hasSuffix("--recover") == true)
            var context = bench.context
            context.recovery = RecoveryRequest()
            #expect(try await UpdateCluster(context)("demo", yes: true) { _ in }.plan.isEmpty)
            try await expectUpgraded(bench)
        }
    }
}
