import ClusterModel
import Foundation
import Operations
import SimulatedCloud
import TestSupport
import Testing

@testable import SlipwayCommands

/// Plan graphs, and plan files that are applied later.
@Suite struct PlanFileTests {
    @Test func graphShowsEveryStepAndItsOrder() async throws {
        try await Shell.with { shell in
            #expect(await shell.run(LifecycleTests.create).code == 0)
            let run = await shell.run("plan", "cluster", "demo", "--graph")
            #expect(run.code == 0, "\(run.messages)")
            try Golden.expect(run.output, equals: "plans/create.dot")
            let json = await shell.run("plan", "cluster", "demo", "-o", "json")
            let plan = try JSONDecoder().decode(Plan.self, from: Data(json.output.utf8))
            for step in plan.steps { #expect(run.output.contains("  \"\(step.id)\" [label="), "\(step.id)") }
            // The edges that the graph omits must follow from the remaining ones.
            var reachable: [String: Set<String>] = [:]
            let edges = PlanGraph.edges(plan)
            #expect(edges.count < plan.steps.map(\.after.count).reduce(0, +))
            for step in plan.steps {
                let before = edges.filter { $0.1 == step.id }.map(\.0)
                reachable[step.id] = before.reduce(into: Set(before)) { $0.formUnion(reachable[$1] ?? []) }
                #expect(Set(step.after).isSubset(of: reachable[step.id] ?? []), "\(step.id)")
            }
            #expect(await shell.run("plan", "cluster", "demo", "--graph", "-o", "json").code == 64)
        }
    }

    @Test func savedPlanIsAppliedAsShown() async throws {
        try await Shell.with { shell in
            #expect(await shell.run(LifecycleTests.create).code == 0)
            let file = "\(shell.folder)/demo.plan"
            let planned = await shell.run("plan", "cluster", "demo", "--out", file)
            #expect(
                planned.code == 0 && planned.messages.hasSuffix("To apply it, run slipway apply \(file) --yes\n"), "\(planned.messages)")
            let preview = await shell.run("apply", file)
            #expect(preview.code == 0 && preview.output == planned.output)
            #expect(shell.simulator.isEmpty)
            let applied = await shell.run("apply", file, "--yes")
            #expect(applied.code == 0, "\(applied.messages)")
            #expect(await shell.run("validate", "cluster", "demo").code == 0)
            let again = await shell.run("apply", file, "--yes")
            #expect(again.code == 0 && again.messages.contains("no changes"), "everything in it is done: \(again.messages)")
        }
    }

    @Test func savedPlanIncludesItsSpec() async throws {
        try await Shell.withCluster { shell in
            let spec = try shell.write(
                await shell.run("get", "spec", "demo").output.replacing("deletionProtection: false", with: "deletionProtection: true")
                    .replacing(/name: nodes\n(.*\n)*?      count: 1/) { "\($0.0)".replacing("count: 1", with: "count: 2") }, to: "two.yaml")
            let file = "\(shell.folder)/two.plan"
            #expect(await shell.run("plan", "cluster", "demo", "-f", spec, "--out", file).code == 0)
            #expect(await shell.run("get", "spec", "demo").output.contains("deletionProtection: false"), "nothing is stored yet")
            let run = await shell.run("apply", file, "--yes")
            #expect(run.code == 0, "\(run.messages)")
            #expect(await shell.run("get", "spec", "demo").output.contains("deletionProtection: true"))
            #expect(await shell.run("get", "machines", "demo").output.contains("demo-nodes-a-2"))
        }
    }

    @Test func stalePlanIsRefusedWithTheDifference() async throws {
        try await Shell.withCluster { shell in
            #expect(await shell.run("set", "cluster", "demo", "pools.nodes.count=2").code == 0)
            let file = "\(shell.folder)/demo.plan"
            #expect(await shell.run("plan", "cluster", "demo", "--out", file).code == 0)
            shell.simulator.machine("demo-nodes-a-1") { $0.record.status = .stopped }
            shell.simulator.changes.clear()
            let moved = await shell.run("apply", file, "--yes")
            #expect(moved.code == 77)
            #expect(moved.messages.contains("to be done now: machine/demo-nodes-a-1#start-machine"), "\(moved.messages)")
            #expect(shell.simulator.changes.all.isEmpty)
            shell.simulator.machine("demo-nodes-a-1") { $0.record.status = .running }
            #expect(await shell.run("set", "cluster", "demo", "pools.nodes.count=3").code == 0)
            let other = await shell.run("apply", file, "--yes")
            #expect(other.code == 77 && other.messages.contains("the stored spec: spec.pools[nodes].count: 2 -> 3"), "\(other.messages)")
        }
    }

    /// Pods change while a plan is under review. They are only advisory, and are checked again when a node is drained.
    @Test func newPodsDoNotInvalidateAPlan() async throws {
        try await Shell.withCluster { shell in
            #expect(await shell.run("set", "cluster", "demo", "pools.nodes.count=2").code == 0)
            #expect(await shell.run("update", "cluster", "demo", "--yes").code == 0)
            #expect(await shell.run("set", "cluster", "demo", "pools.nodes.count=1").code == 0)
            let file = "\(shell.folder)/demo.plan"
            let planned = await shell.run("plan", "cluster", "demo", "--out", file)
            #expect(planned.code == 0, "\(planned.messages)")
            let leaving = try #require(planned.output.firstMatch(of: /demo-nodes-a-[12]/).map { String($0.0) })
            shell.simulator.with { simulator in
                for (uid, number) in simulator.networks.keys.flatMap({ uid in (1...3).map { (uid, $0) } }) {
                    simulator.networks[uid]?.pods.append(
                        PodObservation(
                            namespace: "default", name: "web-\(number)", uid: "u\(number)", node: leaving, phase: "Running", isReady: true,
                            podIP: nil, labels: [:], controller: .init(kind: "ReplicaSet", name: "web")))
                }
            }
            let run = await shell.run("apply", file, "--yes")
            #expect(run.code == 0, "\(run.messages)")
            #expect(await shell.run("get", "machines", "demo").output.contains(leaving) == false, "the planned machine is removed")
        }
    }

    /// An observation has changed, although the plan's steps would be the same.
    @Test func changedObservationInvalidatesAPlan() async throws {
        try await Shell.withCluster { shell in
            #expect(await shell.run("set", "cluster", "demo", "pools.nodes.count=2").code == 0)
            let file = "\(shell.folder)/demo.plan"
            #expect(await shell.run("plan", "cluster", "demo", "--out", file).code == 0)
            shell.simulator.with { simulator in
                for (uid, network) in simulator.networks {
                    for index in network.nodes.indices where network.nodes[index].name == "demo-nodes-a-1" {
                        simulator.networks[uid]?.nodes[index].unschedulable = true
                    }
                }
            }
            shell.simulator.changes.clear()
            let run = await shell.run("apply", file, "--yes")
            #expect(run.code == 77)
            #expect(
                run.messages.replacing(/\s+/, with: " ").contains("cluster.nodes.demo-nodes-a-1.unschedulable: false -> true"),
                "\(run.messages)")
            #expect(shell.simulator.changes.all.isEmpty)
        }
    }

    @Test func planIsRefusedForARecreatedCluster() async throws {
        try await Shell.with { shell in
            #expect(await shell.run(LifecycleTests.create).code == 0)
            let file = "\(shell.folder)/demo.plan"
            #expect(await shell.run("plan", "cluster", "demo", "--out", file).code == 0)
            #expect(await shell.run("delete", "cluster", "demo", "--yes").code == 0)
            #expect(await shell.run("apply", file, "--yes").code == 66)
            #expect(await shell.run(LifecycleTests.create).code == 0)
            let run = await shell.run("apply", file, "--yes")
            #expect(run.code == 77 && run.messages.replacing(/\s+/, with: " ").contains("a later plan or create has replaced"))
            #expect(shell.simulator.isEmpty)
        }
    }

    @Test func invalidPlanFileIsRejected() async throws {
        try await Shell.with { shell in
            #expect(await shell.run(LifecycleTests.create).code == 0)
            let file = "\(shell.folder)/demo.plan"
            #expect(await shell.run("plan", "cluster", "demo", "--out", file).code == 0)
            let text = try String(contentsOfFile: file, encoding: .utf8)
            for (name, damaged) in [
                ("the file is not a plan file", "{}"), ("the file is not a plan file", "not JSON"),
                (
                    "its format is version 9",
                    text.replacing("\"formatVersion\" : 1,\n  \"kind\"", with: "\"formatVersion\" : 9,\n  \"kind\"")
                ),
                ("its spec is not the one", text.replacing("local.small", with: "local.large")),
                (
                    "the observation saved in it was modified",
                    text.replacing("\"status\" : \"unreachable\"", with: "\"status\" : \"ready\"")
                ),
            ] {
                try #require(damaged != text, "\(name)")
                let path = try shell.write(damaged, to: "damaged.plan")
                let run = await shell.run("apply", path, "--yes")
                #expect(run.code == 64 && run.messages.replacing(/\s+/, with: " ").contains(name), "\(run.messages)")
            }
            #expect(await shell.run("apply", "\(shell.folder)/none.plan").code == 66)
            #expect(await shell.run("plan", "cluster", "demo", "--out", "\(shell.folder)/no/such/folder").code == 1)
            #expect(shell.simulator.isEmpty)
        }
    }

    @Test func planFileHasNoSecrets() async throws {
        try await Shell.withCluster { shell in
            #expect(await shell.run("set", "cluster", "demo", "pools.nodes.count=2").code == 0)
            let file = "\(shell.folder)/demo.plan"
            #expect(await shell.run("plan", "cluster", "demo", "--out", file).code == 0)
            let text = try String(contentsOfFile: file, encoding: .utf8)
            for word in ["PRIVATE KEY", "BEGIN", "ssh-ed25519", "token-secret"] { #expect(!text.contains(word), "\(word)") }
            let keys = Set(text.matches(of: #/"([a-zA-Z]+)" : /#).map { String($0.1) })
            #expect(keys.isSuperset(of: ["lineage", "serial", "specDigest", "observed", "stored", "desired", "plan"]))
        }
    }
}
