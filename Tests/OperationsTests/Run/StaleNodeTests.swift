import ClusterModel
import Foundation
import Planning
import SimulatedCloud
import StateStore
import Synchronization
import TestSupport
import Testing

@testable import Operations

/// A command that begins while the API is down deletes the nodes of machines that are gone.
@Suite struct StaleNodeTests {
    enum Command: CaseIterable, Sendable {
        case update, roll, rollWithRecovery, reconcile, start, apply, deleteMachine, deletePool
    }

    private static let (stale, manual) = ("demo-nodes-a-0", "manual")

    private static let created: CreatedCluster = {
        var cluster = Fixtures.cluster()
        cluster.spec.pools.append(PoolSpec(name: "batch", zones: ["local-a"], count: 1, instanceType: "local.small"))
        return CreatedCluster(cluster)
    }()

    private func withStaleNode(isAPIDown: Bool = true, _ body: (Harness) async throws -> Void) async throws {
        try await Self.created.copy(updatesStoreTag: true) { harness in
            harness.simulator.network(try await harness.uid) { network in
                network.nodes.append(NodeObservation(name: Self.stale, annotations: [DesiredNode.labelsAnnotation: "pool"]))
                network.nodes.append(NodeObservation(name: Self.manual))
                network.nodes.sort { $0.name < $1.name }
            }
            if isAPIDown { harness.simulator.machine(Harness.controlPlaneNode) { $0.services[.apiserver] = .inactive } }
            try await body(harness)
        }
    }

    @Test func validationAdvisesUpdateOnlyForNodesThatItDeletes() async throws {
        try await withStaleNode(isAPIDown: false) { harness in
            let problems = try await ValidateCluster(harness.context)("demo").distinctProblems
            let stale = problems.first { $0.address == "node/\(Self.stale)" }
            let manual = problems.first { $0.address == "node/\(Self.manual)" }
            #expect(stale?.remedy == "run: slipway update cluster demo --yes")
            #expect(manual?.remedy.hasSuffix("delete node \(Self.manual)") == true)
        }
    }

    /// Does what has to come before the command, and returns a function that runs it.
    private func prepare(_ command: Command, on harness: Harness) async throws -> () async throws -> Void {
        var context = harness.context
        if command == .rollWithRecovery {
            for file in ["state.json", "journal.jsonl"] { try FileManager.default.removeItem(atPath: "\(harness.store.root)/demo/\(file)") }
            context.recovery = RecoveryRequest(sshKey: nil, mayStart: true)
        }
        let file: PlanFile? = command == .apply ? try await ApplyPlan(context).plan("demo") : nil
        let consents = Consents()
        return { [context] in
            switch command {
            case .update: try await harness.update()
            case .roll, .rollWithRecovery: _ = try await RollCluster(context)("demo", yes: true) { _ in }
            case .reconcile: _ = try await ReconcileCluster(context)("demo", yes: true) { _ in }
            case .start: _ = try await StartCluster(context)("demo", yes: true) { _ in }
            case .apply: if let file { _ = try await ApplyPlan(context)(file, yes: true) { _ in } }
            case .deleteMachine:
                _ = try await DeleteMachine(context)("demo", machine: Harness.worker, yes: true, consents: consents) { _ in }
            case .deletePool: _ = try await DeletePool(context)("demo", pool: "batch", yes: true, consents: consents) { _ in }
            }
        }
    }

    private func machines(_ harness: Harness) -> Set<String> { harness.simulator.with { Set($0.machines.keys) } }

    private func nodes(_ harness: Harness) -> Set<String> {
        harness.simulator.with { contents in Set(contents.networks.values.flatMap { $0.nodes }.map { $0.name }) }
    }

    @Test(arguments: Command.allCases) func onlyTheStaleNodeIsDeleted(by command: Command) async throws {
        try await withStaleNode { harness in
            var expected = machines(harness)
            if command == .deletePool { expected.remove("demo-batch-a-1") }
            if command == .deleteMachine { expected = expected.subtracting([Harness.worker]).union(["demo-nodes-a-2"]) }
            let run = try await prepare(command, on: harness)
            try await run()
            #expect(machines(harness) == expected)
            #expect(nodes(harness) == expected.union([Self.manual]))
        }
    }

    /// Most reruns find the API up, and the plan of a start has no step for stale nodes then.
    @Test(arguments: [Command.start, .roll, .apply]) func rerunAfterFailureAtAnyChangeDeletesIt(command: Command) async throws {
        var (stop, hasFailed) = (0, true)
        while hasFailed {
            stop += 1
            try await withStaleNode { [stop] harness in
                let before = machines(harness)
                let run = try await prepare(command, on: harness)
                let count = Mutex(0)
                harness.simulator.fail { _, isAfter in
                    let number = count.withLock { count in
                        if !isAfter { count += 1 }
                        return count
                    }
                    return number >= stop ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
                }
                try? await run()
                hasFailed = count.withLock { $0 } >= stop
                harness.simulator.fail(nil)
                try await run()
                #expect(machines(harness) == before, "change \(stop)")
                #expect(nodes(harness) == before.union([Self.manual]), "change \(stop)")
            }
        }
        #expect(stop > 2, "the API's start and the node's deletion have both failed once")
    }

    @Test func startLeavesNodesAloneIfTheAPIWasUp() async throws {
        try await withStaleNode(isAPIDown: false) { harness in
            try await harness.halt(Harness.worker)
            _ = try await StartCluster(harness.context)("demo", yes: true) { _ in }
            #expect(nodes(harness).contains(Self.stale))
        }
    }

    @Test func laterCommandDoesNotRepeatTheCheck() async throws {
        try await withStaleNode { harness in
            _ = try await StartCluster(harness.context)("demo", yes: true) { _ in }
            harness.simulator.reads.clear()
            _ = try await StartCluster(harness.context)("demo", yes: true) { _ in }
            let lists = harness.simulator.reads.all.count { $0 == "api nodes" }
            #expect(lists == 1)
        }
    }
}
