import ClusterModel
import Foundation
import Glibc
import TestSupport
import Testing

/// Blocked rolls and lost machines. The tests run in source order and share one cluster.
@Suite(
    "RollingFailureTests", .serialized, .harness("rolling-trouble"), .enabled(if: Setup.mayRun, Comment(rawValue: Setup.missing ?? "")))
struct RollingFailureTests {
    @Test("a roll that a budget blocks exits 77, names the pod and the budget, and leaves no node cordoned")
    func disruptionBudgetBlocksRoll() async throws {
        try await withHarness { harness in
            let cluster = TwoZoneCluster(store: harness.store("state"))
            try await cluster.create(workers: 1)
            try await cluster.deploySteady(replicas: 2)
            try await cluster.limit(unavailable: 0)
            let old = try await cluster.workers()
            let rolled = try await cluster.store.slipway(
                "rolling-update", "cluster", TwoZoneCluster.name, "--machine", old[0], "--drain-timeout", "8s", "--yes"
            ).expect(77)
            try rolled.expectErrors(contain: "PodDisruptionBudget default/steady", "steady-")
            try await cluster.expectNothingMarked()
            try check(try await cluster.running() == 2, "a pod was lost")
            // The new machine has joined and is now surplus. No capacity was lost, and an update removes the extra machine.
            try await cluster.kubectl("delete", "poddisruptionbudget", "steady")
            try await cluster.store.slipway("update", "cluster", TwoZoneCluster.name, "--yes").expect(0)
            try check(try await cluster.workers().count == 1, "a surplus machine is left")
            try await cluster.expectSettled()
        }
    }

    @Test("a roll stops with the old machine still serving if the new one fails to boot, and converges once that is fixed")
    func rollStopsWhenNewMachineFailsToBoot() async throws {
        try await withHarness { harness in
            let cluster = TwoZoneCluster(store: harness.store("state"))
            let old = try await cluster.workers()
            let image = try await BrokenImage(harness)
            func roll(_ onFailure: String) async throws -> ProgramResult {
                let arguments = ["rolling-update", "cluster", TwoZoneCluster.name, "--on-failure", onFailure, "--yes"]
                let rolled = try await harness.run(
                    harness.binary, arguments, environment: cluster.store.environment.merging(["SLIPWAY_CACHE": image.cache]) { $1 })
                harness.say("\(text(rolled.seconds))  \(rolled.status)  slipway \(arguments.joined(separator: " "))")
                return rolled
            }
            /// Checks that the error has the failed step, the cause and the console's last lines, and that the pods keep running.
            func expectStopped(_ rolled: ProgramResult) async throws {
                try rolled.expect(1).expectErrors(
                    contain: "connect host/rough-nodes-", "the machine stopped before Slipway could log in", BrokenImage.consoleMessage)
                // Slipway waits three minutes for a running machine, but must notice a stopped one sooner.
                try check(rolled.seconds < 150, "it took \(rolled.seconds) s to notice the stopped machine")
                try await cluster.expectNothingMarked()
                try check(try await cluster.running() == 2, "a pod was lost")
            }
            try await cluster.store.slipway("set", "cluster", TwoZoneCluster.name, "spec.pools[nodes].instanceType=local.medium").expect(0)
            // `OperationsTests.RollTests` covers the removal in regular runs.
            if TestDepth.isLong {
                try await expectStopped(try await roll("remove"))
                try check(try await cluster.workers() == old, "the new machine was not removed")
            }
            try await expectStopped(try await roll("keep"))
            let kept = try await cluster.store.machines(TwoZoneCluster.name).filter { $0.role == "worker" && !old.contains($0.name) }
            try check(kept.map(\.status) == ["stopped"], "the new machine was not kept: \(kept)")
            try image.fix()
            try await roll("keep").expect(0)
            let new = try await cluster.workers()
            try check(new == kept.map(\.name), "the pool is now \(new)")
            _ = try await until("the pods run again") { try await cluster.running() == 2 ? true : nil }
            try await cluster.expectSettled()
        }
    }

    @Test("reconcile replaces a lost worker, and its pods run again")
    func reconcileReplacesLostWorker() async throws {
        try await withHarness { harness in
            let cluster = TwoZoneCluster(store: harness.store("state"))
            let lost = try await cluster.workers()[0]
            try await cluster.lose(lost)
            let preview = try await cluster.store.slipway("reconcile", "cluster", TwoZoneCluster.name).expect(0)
            try check(
                preview.output.contains("\(lost) with its disk (lost"), "the preview does not say what is replaced:\n\(preview.output)")
            try await cluster.store.slipway("reconcile", "cluster", TwoZoneCluster.name, "--yes").expect(0)
            try check(try await !cluster.workers().contains(lost), "\(lost) is still known")
            _ = try await until("the pods run again") { try await cluster.running() == 2 ? true : nil }
            try await cluster.expectSettled()
            let host = try await HostMachines(TwoZoneCluster.name, of: cluster.store)
            try await cluster.store.slipway("delete", "cluster", TwoZoneCluster.name, "--yes").expect(0)
            try await EndToEndTests.expectNothing(host, harness)
        }
    }
}
