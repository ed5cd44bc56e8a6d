import Foundation
import TestSupport

/// Blocked rolls and lost machines, on an existing cluster with one worker, whose zones don't matter. Each step leaves it settled.
extension TwoZoneCluster {
    /// Deploys the pods that the other steps watch.
    func expectBudgetBlocksRoll() async throws {
        try await deploySteady(replicas: 2)
        try await limit(unavailable: 0)
        let old = try await workers()
        let rolled = try await store.slipway(
            "rolling-update", "cluster", Self.name, "--machine", old[0], "--drain-timeout", "8s", "--yes"
        ).expect(77)
        try rolled.expectErrors(contain: "PodDisruptionBudget default/steady", "steady-")
        try await expectNothingMarked()
        try check(try await running() == 2, "a pod was lost")
        let surged = try await workers()
        try check(surged.count == 2 && surged.contains(old[0]), "the workers are \(surged), and were \(old)")
        // The new machine has joined and is now surplus. No capacity was lost, and an update removes the extra machine.
        try await kubectl("delete", "poddisruptionbudget", "steady")
        try await store.slipway("update", "cluster", Self.name, "--yes").expect(0)
        try check(try await workers().count == 1, "a surplus machine is left")
        try await expectSettled()
    }

    func expectRollStopsWhenNewMachineFailsToBoot() async throws {
        let old = try await workers()
        let image = try await BrokenImage(harness)
        func roll(_ onFailure: String) async throws -> ProgramResult {
            let arguments = ["rolling-update", "cluster", Self.name, "--on-failure", onFailure, "--yes"]
            let rolled = try await harness.run(
                harness.binary, arguments, environment: store.environment.merging(["SLIPWAY_CACHE": image.cache]) { $1 })
            harness.say("\(text(rolled.seconds))  \(rolled.status)  slipway \(arguments.joined(separator: " "))")
            return rolled
        }
        /// Checks that the error has the failed step, the cause and the console's last lines, and that the pods keep running.
        func expectStopped(_ rolled: ProgramResult) async throws {
            try rolled.expect(1).expectErrors(
                contain: "connect host/rough-nodes-", "the machine stopped before Slipway could log in", BrokenImage.consoleMessage)
            // Slipway waits three minutes for a running machine, but must notice a stopped one sooner.
            try check(rolled.seconds < 150, "it took \(rolled.seconds) s to notice the stopped machine")
            try await expectNothingMarked()
            try check(try await running() == 2, "a pod was lost")
        }
        try await store.slipway("set", "cluster", Self.name, "spec.pools[nodes].instanceType=local.medium").expect(0)
        try await expectStopped(try await roll("remove"))
        try check(try await workers() == old, "the new machine was not removed")
        try await expectStopped(try await roll("keep"))
        let kept = try await store.machines(Self.name).filter { $0.role == "worker" && !old.contains($0.name) }
        try check(kept.map(\.status) == ["stopped"], "the new machine was not kept: \(kept)")
        try image.fix()
        try await roll("keep").expect(0)
        let new = try await workers()
        try check(new == kept.map(\.name), "the pool is now \(new)")
        _ = try await until("the pods run again") { try await running() == 2 ? true : nil }
        try await expectSettled()
    }

    func expectLostWorkerReplaced() async throws {
        let lost = try await workers()[0]
        try await lose(lost)
        let preview = try await store.slipway("reconcile", "cluster", Self.name).expect(0)
        try check(
            preview.output.contains("\(lost) with its disk (lost"), "the preview does not say what is replaced:\n\(preview.output)")
        try await store.slipway("reconcile", "cluster", Self.name, "--yes").expect(0)
        try check(try await !workers().contains(lost), "\(lost) is still known")
        _ = try await until("the pods run again") { try await running() == 2 ? true : nil }
        try await expectSettled()
    }
}
