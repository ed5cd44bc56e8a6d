import ClusterModel
import Engine
import Foundation
import Planning
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

/// Saved plans that cover rolls and upgrades.
@Suite struct PlanLimitsTests {
    private static let old = KubernetesVersion(major: 1, minor: 35, patch: 6)
    private static let new = KubernetesVersion(major: 1, minor: 36, patch: 3)
    private static let other = "demo-other-a-1"

    private static func spec(_ change: (inout ClusterSpec) -> Void = { _ in }) -> Cluster {
        var cluster = Fixtures.cluster()
        cluster.spec.kubernetesVersion = old
        cluster.spec.pools.append(cluster.spec.pools[0])
        cluster.spec.pools[1].name = "other"
        change(&cluster.spec)
        return cluster
    }

    private static let created = CreatedCluster(spec(), versions: [old, new]) { harness in
        harness.simulator.network(try await harness.uid) { $0.pods = [] }
    }
    private static let resized = spec { $0.pools[0].instanceType = "local.medium" }

    /// Returns the plan as `apply` reads it from its file.
    private func plan(_ spec: Cluster, on harness: Harness, consents: Consents = Consents()) async throws -> PlanFile {
        let file = try await ApplyPlan(harness.context).plan(
            "demo", spec: spec, scope: .reconcile(breaksClients: false), consents: consents)
        return try PlanFile.decode(try file.encoded(), from: "demo.plan")
    }

    @discardableResult
    private func apply(_ file: PlanFile, on harness: Harness) async throws -> OperationResult {
        try await ApplyPlan(harness.context)(file, yes: true) { _ in }
    }

    /// Applies the plan until the first call that begins with `call`.
    private func apply(_ file: PlanFile, on harness: Harness, until call: String) async {
        harness.simulator.fail { what, _ in what.hasPrefix(call) ? SlipwayError(.failed, doing: "acting", cause: "stopped") : nil }
        await #expect(throws: RunFailure.self) { try await apply(file, on: harness) }
        harness.simulator.fail(nil)
    }

    private func expectRefusal(of file: PlanFile, on harness: Harness, saying text: String) async throws {
        harness.simulator.changes.clear()
        let error = try await expectError(.refused) { try await apply(file, on: harness) }
        #expect(error.cause.contains(text), "\(error)")
        #expect(error.hint == "create a new plan: slipway plan cluster demo --reconcile --out FILE")
        #expect(harness.simulator.changes.all.isEmpty)
    }

    /// The stage that starts the cluster creates the added worker with the old release, so the roll has to replace a machine that the
    /// limits can't name.
    @Test func resumedUpgradeReplacesTheMachinesThatItCreated() async throws {
        try await Self.created.copy { harness in
            _ = try await StopCluster(harness.context)("demo", yes: true) { _ in }
            let spec = Self.spec { spec in
                spec.kubernetesVersion = Self.new
                spec.pools[0].count = 2
            }
            let file = try await plan(spec, on: harness)
            #expect(file.plan.limits?.deletes == [Harness.controlPlaneNode, Harness.worker, Self.other])
            #expect(file.plan.limits?.creates == ["control-plane": 1, "nodes": 3, "other": 1])
            await apply(file, on: harness, until: "createMachine demo-control-plane")
            #expect(try await harness.state().machines["demo-nodes-a-2"]?.version == Self.old)
            try await apply(file, on: harness)
            let state = try await harness.state()
            #expect(state.desired.spec.kubernetesVersion == Self.new && !state.isBetweenReleases && state.machines.count == 4)

            #expect(try await apply(file, on: harness).plan.isEmpty)
            #expect(harness.events.all.last?.message == "this plan has already been applied")
            harness.simulator.machine(try #require(state.machines.values.first { $0.pool == "other" }).name) { $0.record.status = .stopped }
            try await expectRefusal(of: file, on: harness, saying: "has already been applied")
        }
    }

    @Test func anotherOperatorMayFinishTheUpgrade() async throws {
        try await Self.created.copy { harness in
            let file = try await plan(Self.spec { $0.kubernetesVersion = Self.new }, on: harness)
            await apply(file, on: harness, until: "createMachine demo-nodes")
            #expect(harness.events.all.contains { $0.message.contains("has everything as it was") })
            _ = try await UpgradeCluster(harness.context)("demo", yes: true) { _ in }
            #expect(harness.events.all.contains { $0.message.contains("has the cluster as it is now, between two releases") })
            #expect(try await apply(file, on: harness).plan.isEmpty)
        }
    }

    @Test func resumeDoesNotStartAStoppedCluster() async throws {
        try await Self.created.copy { harness in
            let file = try await plan(Self.resized, on: harness)
            await apply(file, on: harness, until: "createMachine")
            _ = try await StopCluster(harness.context)("demo", yes: true) { _ in }
            harness.simulator.changes.clear()
            let error = try await expectError(.refused) { try await apply(file, on: harness) }
            #expect(error.cause == "the plan was partly applied, and the cluster was stopped after it began")
            #expect(harness.simulator.changes.all.isEmpty)
        }
    }

    @Test func changeBeforeTheFirstRunIsRefused() async throws {
        try await Self.created.copy { harness in
            let file = try await plan(Self.resized, on: harness)
            harness.simulator.machine(Self.other) { $0.record.status = .stopped }
            try await expectRefusal(of: file, on: harness, saying: "the cluster has changed since the plan was created")
        }
    }

    @Test func resumedPlanStaysWithinItsLimitsAndItsSpec() async throws {
        try await Self.created.copy { harness in
            let file = try await plan(Self.resized, on: harness)
            #expect(file.plan.limits?.deletes == [Harness.worker] && file.plan.limits?.creates == ["nodes": 1])
            await apply(file, on: harness, until: "createMachine")
            harness.simulator.machine(Self.other) { $0.record.instanceType = "local.medium" }
            try await expectRefusal(
                of: file, on: harness, saying: "more than the plan allows: create 1 more machine in pool other, delete \(Self.other)")
            harness.simulator.machine(Self.other) { $0.record.instanceType = "local.small" }

            // An operator has taken the change back.
            _ = try await ReplaceSpec(harness.context)(Self.spec())
            try await expectRefusal(of: file, on: harness, saying: "was partly applied, and the stored spec has changed since then")
        }
    }

    @Test func resumedPlanKeepsToTheReviewedLosses() async throws {
        try await Self.created.copy { harness in
            let file = try await plan(Self.resized, on: harness, consents: Consents(deletesUnmanagedPods: true))
            await apply(file, on: harness, until: "createMachine")
            harness.simulator.network(try await harness.uid) { SavedConsentTests.Arrival.barePod.add(to: &$0) }
            try await expectRefusal(of: file, on: harness, saying: "the pod default/bare has no controller")
        }
    }

    /// Version 2 has no limit on new machines, and its planner may have chosen another surplus machine than today's.
    @Test func planOfVersion2AppliesAndResumesWithinItsOwnLimits() async throws {
        try await Self.created.copy { harness in
            try await harness.update(Self.spec { $0.pools[0].count = 2 })
            var old = try await plan(Self.spec { $0.pools[1].count = 3 }, on: harness)
            #expect(old.plan.limits?.deletes == ["demo-nodes-a-2"])
            old.formatVersion = 2
            old.plan.limits = PlanLimits(deletes: [Harness.worker])
            old.limitsDigest = try PlanFile.digest(old.plan.limits)
            let file = try PlanFile.decode(try old.encoded(), from: "demo.plan")
            await apply(file, on: harness, until: "createMachine demo-other-a-3")
            try await apply(file, on: harness)
            let workers = try await harness.state().machines.values.filter { $0.role == .worker }.map(\.name).sorted()
            #expect(workers == ["demo-nodes-a-2", Self.other, "demo-other-a-2", "demo-other-a-3"])
        }
    }

    /// An earlier release, such as a keeper that hasn't been updated, refuses a progress without `isFinished`.
    @Test func progressKeepsItsStoredForm() throws {
        let stored = #"{"planProgress":{"created":["a"],"digest":"d","isFinished":true}}"#
        let metadata = try JSONDecoder().decode(ClusterNotes.self, from: Data(stored.utf8))
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        #expect(String(decoding: try encoder.encode(metadata), as: UTF8.self) == stored)
    }

    @Test func onlyAPlanWithLimitsHasTheNewFormat() async throws {
        try await Self.created.copy { harness in
            #expect(try await ApplyPlan(harness.context).plan("demo", spec: Self.resized).formatVersion == 1)
            var file = try await plan(Self.resized, on: harness)
            #expect(file.formatVersion == 3)
            var foreign = file
            (foreign.lineage, foreign.store) = ("other", "s3://other/slipway")
            let refused = try await expectError(.refused) { [foreign] in try await apply(foreign, on: harness) }
            #expect(file.store != nil && refused.cause.contains("created in the store s3://other/slipway"))
            #expect(refused.hint == "run the same command with --state s3://other/slipway")
            file.plan.limits?.deletes.append(Self.other)
            let edited = try await expectError(.usage) { _ = try PlanFile.decode(try file.encoded(), from: "demo.plan") }
            #expect(edited.cause == "its limits were modified")
        }
    }
}
