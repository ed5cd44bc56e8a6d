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

    private func roll(_ bench: Bench, _ selection: RollSelection, to spec: Cluster? = nil) async throws {
        let options = RollCluster.Options(selection: selection)
        _ = try await RollCluster(bench.context)("demo", spec: spec, options: options, yes: true) { _ in }
    }

    private func reconcile(_ bench: Bench) async throws -> [Plan] {
        try await ReconcileCluster(bench.context)("demo", yes: true) { _ in }.map(\.plan)
    }

    /// Runs `body`, which must fail at the first call with this prefix.
    private func fail(_ bench: Bench, at prefix: String, _ body: () async throws -> Void) async {
        bench.world.fail { call, _ in call.hasPrefix(prefix) ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil }
        let outcome: Void? = try? await body()
        if outcome != nil { Issue.record("no call began with \(prefix)") }
        bench.world.fail(nil)
    }

    /// Returns the workers' host numbers, oldest worker first.
    private func taken(_ bench: Bench) async throws -> [Int] {
        let designs: [MachineDesign] = try await bench.state().machines.values.map(\.design)
        let workers = designs.filter { $0.role == .worker }.sorted { $0.name < $1.name }
        return workers.compactMap(\.host).map { Int($0.address.rawValue & 255) }
    }

    /// Returns the drained nodes in order, with one entry per drain.
    private func drained(_ bench: Bench) -> [String] {
        bench.events.all.filter { $0.kind == .stepStarted && $0.action == .drainNode }.compactMap { $0.address?.name }
    }

    @Test func upgradeMovesEachWorkerToFreeHost() async throws {
        try await Self.hosts.copy { bench in
            _ = try await UpgradeCluster(bench.context)("demo", yes: true) { _ in }
            let releases: [String] = bench.world.with { $0.machines.values.compactMap(\.kubeletRelease) }
            #expect(releases == ["1.36.3", "1.36.3", "1.36.3"])
            #expect(drained(bench) == [Bench.controlPlaneNode, Bench.worker, Self.otherWorker])
            #expect(try await taken(bench) == [13, 11])
            #expect(try await bench.validate() == [:])
        }
    }

    @Test func rollOfAllRestartsControlPlaneOnce() async throws {
        try await Self.hosts.copy { bench in
            try await roll(bench, .all)
            #expect(drained(bench) == [Bench.controlPlaneNode, Bench.worker, Self.otherWorker])
            #expect(try await taken(bench) == [13, 11])
            #expect(try await bench.state().rolling == nil)
        }
    }

    /// The other worker moves to another pool, which takes two plans.
    @Test func selectedMachineIsRestartedOnce() async throws {
        try await Self.hosts.copy { bench in
            var spec = Self.cluster(on: [11], count: 1)
            spec.spec.pools.append(Self.pool("other", on: [12], count: 1))
            try await roll(bench, .machine(Bench.worker), to: spec)
            #expect(drained(bench).sorted() == [Bench.worker, Self.otherWorker])
            #expect(try await bench.state().machines["demo-other-a-1"] != nil)
        }
    }

    @Test func reconcileClaimsNoHostRemovedFromSpec() async throws {
        try await Self.hosts.copy { bench in
            await fail(bench, at: "createMachine") { _ = try await bench.update(Self.cluster(count: 3)) }
            #expect(try await taken(bench) == [11, 12, 13])
            _ = try await ReplaceSpec(bench.context)(Self.cluster(on: [11, 12]))
            _ = try await reconcile(bench)
            #expect(bench.world.with { $0.made.count } == 3)
            #expect(try await taken(bench) == [11, 12])
        }
    }

    @Test func reconcileInstallsNothingOnHalfReleasedHost() async throws {
        try await Self.hosts.copy { bench in
            await fail(bench, at: "deleteMachine") { try await roll(bench, .machine(Bench.worker)) }
            let intents: [Plan.Intent] = try await reconcile(bench).map(\.intent)
            #expect(intents == [.update])
            #expect(try await taken(bench) == [12, 13])
            #expect(try await bench.validate() == [:])
        }
    }

    @Test func emptyReconcileWarnsAboutUnreachableWorker() async throws {
        try await Self.hosts.copy { bench in
            bench.world.machine(Bench.worker) { machine in
                machine.hangs = true
                machine.record.isSilent = true
            }
            let plans = try await reconcile(bench)
            let warnings: [String] = plans.flatMap(\.warnings)
            #expect(plans.map(\.steps.count) == [0])
            #expect(warnings.contains { $0.hasPrefix("\(Bench.worker) does not answer") })
        }
    }
}
