import ClusterModel
import Foundation
import Planning
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// Guarantees that hold for every command that applies a plan.
@Suite struct PlanRunTests {
    /// Three workers, each running pods whose data a drain would lose.
    private static let busy = CreatedCluster(Fixtures.cluster(workers: 3)) { harness in
        harness.simulator.network(try await harness.uid) { $0.deploy("cache", replicas: 9, usesEmptyDir: true) }
    }

    enum Verb: CaseIterable { case create, update, rollingUpdate, reconcile, apply }

    private func execute(_ verb: Verb, _ spec: Cluster, on harness: Harness) async throws {
        let context = harness.context
        switch verb {
        case .create: _ = try await CreateCluster(context)(spec, yes: true) { _ in }
        case .update: _ = try await UpdateCluster(context)("demo", yes: true) { _ in }
        case .rollingUpdate: _ = try await RollCluster(context)("demo", yes: true) { _ in }
        case .reconcile: _ = try await ReconcileCluster(context)("demo", yes: true) { _ in }
        case .apply: _ = try await ApplyPlan(context)(try await ApplyPlan(context).plan("demo"), yes: true) { _ in }
        }
    }

    @Test(arguments: Verb.allCases) func drainThatLosesDataIsRefusedBeforeAnyChange(_ verb: Verb) async throws {
        try await Self.busy.copy { harness in
            let spec = Fixtures.cluster(workers: 2)
            _ = try await ReplaceSpec(harness.context)(spec)
            harness.simulator.changes.clear()
            let error = try await expectError(.refused) { try await execute(verb, spec, on: harness) }
            #expect(error.cause.contains("default/cache-"), "\(error)")
            let hint = try #require(error.hint)
            #expect(hint.hasSuffix("--delete-emptydir-data"))
            switch verb {
            case .create: #expect(hint.contains("slipway update cluster demo --yes"), "create has no such flag")
            case .apply: #expect(hint.contains("slipway plan cluster demo --out FILE"), "the flag belongs in the saved plan")
            case .update, .rollingUpdate, .reconcile: #expect(!hint.contains("slipway"))
            }
            #expect(harness.simulator.changes.all.isEmpty)
        }
    }

    @Test func savedPlanCarriesConsents() async throws {
        try await Self.busy.copy { harness in
            _ = try await ReplaceSpec(harness.context)(Fixtures.cluster(workers: 2))
            let apply = ApplyPlan(harness.context)
            let file = try await apply.plan("demo", consents: Consents(deletesEmptyDirData: true))
            _ = try await apply(try PlanFile.decode(try file.encoded(), from: "demo.plan"), yes: true) { _ in }
            #expect(try await harness.state().machines.count == 3)
        }
    }

    @Test func resizeThatTheCloudRefusesStopsNoMachine() async throws {
        try await Harness.withCluster { harness in
            var spec = Fixtures.cluster()
            spec.spec.pools[0].instanceType = "local.medium"
            spec.spec.pools[0].update.strategy = .inPlace
            _ = try await ReplaceSpec(harness.context)(spec)
            harness.simulator.with { $0.withdrawnTypes = ["local.medium"] }
            harness.simulator.changes.clear()
            let error = try await expectError(.refused) { try await execute(.rollingUpdate, spec, on: harness) }
            #expect(error.cause == "local.medium is withdrawn", "\(error)")
            #expect(harness.simulator.changes.all.isEmpty)
        }
    }

    // MARK: Open to the internet

    private static func cloudSpec(_ access: [String]) -> Cluster {
        var cluster = Fixtures.cluster()
        cluster.spec.cloud = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "eu-central-1"))
        cluster.spec.access = AccessSpec(api: access.map(Fixtures.cidr))
        return cluster
    }

    /// Runs `body` on a cluster that is stored with `access` but not created yet.
    private func withPlanned(_ access: [String], _ body: (Harness) async throws -> Void) async throws {
        try await Harness.with(simulator: Simulator(provider: .aws, isIsolated: true)) { harness in
            _ = try await harness.create(Self.cloudSpec(access), yes: false)
            try await body(harness)
        }
    }

    /// Every command that takes a spec. The `Bool` stands for `--open-to-simulator`.
    private static let specCommands: [(String, @Sendable (OperationContext, Cluster, Bool) async throws -> Void)] = [
        ("update", { _ = try await UpdateCluster($0)("demo", spec: $1, opensToWorld: $2, yes: false) { _ in } }),
        ("rolling-update", { _ = try await RollCluster($0)("demo", spec: $1, opensToWorld: $2, yes: false) { _ in } }),
        (
            "apply",
            { context, spec, opens in
                let file = try await ApplyPlan(context).plan("demo", spec: spec)
                _ = try await ApplyPlan(context)(file, opensToWorld: opens, yes: false) { _ in }
            }
        ),
        ("replace", { _ = try await ReplaceSpec($0)($1, opensToWorld: $2) }),
    ]

    @Test func openAPIDoesNotAllowOpeningSSH() async throws {
        try await withPlanned(["0.0.0.0/0"]) { harness in
            var wider = Self.cloudSpec(["0.0.0.0/0"])
            wider.spec.access.ssh = wider.spec.access.api
            let error = try await expectError(.invalidSpec) { try await harness.update(wider, yes: false) }
            #expect(error.cause.contains("access.ssh"))
        }
    }

    @Test func openingToWorldRequiresFlag() async throws {
        let open = Self.cloudSpec(["0.0.0.0/0"])
        for (verb, take) in Self.specCommands {
            try await withPlanned(["10.0.0.0/8"]) { harness in
                let error = try await expectError(.invalidSpec) { try await take(harness.context, open, false) }
                #expect(error.cause.contains("access.api") && error.hint?.contains("--open-to-world") == true, "\(verb): \(error)")
                #expect(try await harness.state().desired == Self.cloudSpec(["10.0.0.0/8"]))
                try await take(harness.context, open, true)
            }
        }
    }

    @Test func alreadyOpenClusterNeedsNoFlag() async throws {
        for (_, take) in Self.specCommands {
            try await withPlanned(["0.0.0.0/0"]) { try await take($0.context, Self.cloudSpec(["0.0.0.0/0"]), false) }
        }
    }
}
