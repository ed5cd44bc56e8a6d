import ClusterModel
import Foundation
import Planning
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// Two workers and one spare host, so a roll needs one plan per worker. Hosts are identified by the last number of their address.
@Suite struct SpareHostTests {
    private static let old = KubernetesVersion(major: 1, minor: 35, patch: 6)
    private static let new = KubernetesVersion(major: 1, minor: 36, patch: 3)
    private static let otherWorker = "demo-nodes-a-2"

    private static func host(_ number: Int) -> HostSpec { HostSpec(address: Fixtures.address("192.0.2.\(number)"), zone: "local-a") }

    private static func pool(_ name: String, on hosts: [Int], count: Int) -> PoolSpec {
        var pool = PoolSpec(name: name, zones: ["local-a"], count: count, instanceType: "local.small")
        pool.hosts = hosts.map { host($0) }
        return pool
    }

    private static func cluster(on hosts: [Int] = [11, 12, 13], count: Int = 2) -> Cluster {
        var cluster = Fixtures.cluster()
        cluster.spec.cloud.provider = .simulatedHosts
        cluster.spec.kubernetesVersion = old
        cluster.spec.controlPlane.hosts = [host(1)]
        cluster.spec.pools = [pool("nodes", on: hosts, count: count)]
        cluster.spec.addons = []
        return cluster
    }

    private static let hosts = CreatedCluster(cluster(), provider: .simulatedHosts, versions: [old, new])

    private func roll(_ harness: Harness, _ selection: RollSelection, to spec: Cluster? = nil) async throws {
        let options = RollCluster.Options(selection: selection)
        _ = try await RollCluster(harness.context)("demo", spec: spec, options: options, yes: true) { _ in }
    }

    /// The prediction plans all remaining hosts at once, so that its cost doesn't grow with their square.
    @Test func previewHasEveryReplacementThatTheRunMakes() async throws {
        try await Self.hosts.copy { harness in
            try await harness.update(Self.cluster(on: [11, 12, 13, 14, 15], count: 4))
            let options = RollCluster.Options(selection: .every(of: .pool("nodes")))
            let preview = try await RollCluster(harness.context)("demo", options: options, yes: false) { _ in }.plan
            let old = (1...4).map { "demo-nodes-a-\($0)" }
            #expect(preview.newMachines.count == 1 && preview.forecast?.unknown == [])
            #expect(preview.limits?.creates == ["nodes": 4] && preview.limits?.deletes == old)
            let result = try await RollCluster(harness.context)("demo", options: options, yes: true) { _ in }
            #expect(result.machines.created.count == 4 && result.machines.deleted == old)
        }
    }

    private func reconcile(_ harness: Harness) async throws -> [Plan] {
        try await ReconcileCluster(harness.context)("demo", yes: true) { _ in }.map(\.plan)
    }

    /// Runs `body`, which must fail at the first call with this prefix.
    private func fail(_ harness: Harness, at prefix: String, _ body: () async throws -> Void) async {
        harness.simulator.fail { call, _ in call.hasPrefix(prefix) ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil }
        let outcome: Void? = try? await body()
        if outcome != nil { Issue.record("no call began with \(prefix)") }
        harness.simulator.fail(nil)
    }

    /// Returns the workers' host numbers, oldest worker first.
    private func workerHosts(_ harness: Harness) async throws -> [Int] {
        let desiredMachines: [DesiredMachine] = try await harness.state().machines.values.map(\.definition)
        let workers = desiredMachines.filter { $0.role == .worker }.sorted { $0.name < $1.name }
        return workers.compactMap(\.host).map { Int($0.address.rawValue & 255) }
    }

    /// Returns the drained nodes in order, with one entry per drain.
    private func drained(_ harness: Harness) -> [String] {
        harness.events.all.filter { $0.kind == .stepStarted && $0.action == .drainNode }.compactMap { $0.address?.name }
    }

    @Test func upgradeMovesEachWorkerToFreeHost() async throws {
        try await Self.hosts.copy { harness in
            _ = try await UpgradeCluster(harness.context)("demo", yes: true) { _ in }
            let releases: [String] = harness.simulator.with { $0.machines.values.compactMap(\.kubeletRelease) }
            #expect(releases == ["1.36.3", "1.36.3", "1.36.3"])
            #expect(drained(harness) == [Harness.controlPlaneNode, Harness.worker, Self.otherWorker])
            #expect(try await workerHosts(harness) == [13, 11])
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func rollOfAllRestartsControlPlaneOnce() async throws {
        try await Self.hosts.copy { harness in
            try await roll(harness, .all)
            #expect(drained(harness) == [Harness.controlPlaneNode, Harness.worker, Self.otherWorker])
            #expect(try await workerHosts(harness) == [13, 11])
            #expect(try await harness.state().rolling == nil)
        }
    }

    /// The other worker moves to another pool, which takes two plans.
    @Test func selectedMachineIsRestartedOnce() async throws {
        try await Self.hosts.copy { harness in
            var spec = Self.cluster(on: [11], count: 1)
            spec.spec.pools.append(Self.pool("other", on: [12], count: 1))
            try await roll(harness, .machine(Harness.worker), to: spec)
            #expect(drained(harness).sorted() == [Harness.worker, Self.otherWorker])
            #expect(try await harness.state().machines["demo-other-a-1"] != nil)
        }
    }

    @Test func reconcileClaimsNoHostRemovedFromSpec() async throws {
        try await Self.hosts.copy { harness in
            await fail(harness, at: "createMachine") { _ = try await harness.update(Self.cluster(count: 3)) }
            #expect(try await workerHosts(harness) == [11, 12, 13])
            _ = try await ReplaceSpec(harness.context)(Self.cluster(on: [11, 12]))
            _ = try await reconcile(harness)
            #expect(harness.simulator.with { $0.made.count } == 3)
            #expect(try await workerHosts(harness) == [11, 12])
        }
    }

    @Test func reconcileInstallsNothingOnHalfReleasedHost() async throws {
        try await Self.hosts.copy { harness in
            await fail(harness, at: "deleteMachine") { try await roll(harness, .machine(Harness.worker)) }
            let intents: [Plan.Intent] = try await reconcile(harness).map(\.intent)
            #expect(intents == [.update])
            #expect(try await workerHosts(harness) == [12, 13])
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func emptyReconcileWarnsAboutUnreachableWorker() async throws {
        try await Self.hosts.copy { harness in
            harness.simulator.machine(Harness.worker) { machine in
                machine.hangs = true
                machine.record.isSilent = true
            }
            let plans = try await reconcile(harness)
            let warnings: [String] = plans.flatMap(\.warnings).map(\.text)
            #expect(plans.map(\.steps.count) == [0])
            #expect(warnings.contains { $0.hasPrefix("\(Harness.worker) does not answer") })
        }
    }
}
