import ClusterModel
import Foundation
import Glibc
import TestTiers
import Testing

/// Tests the keeper's ten-minute wait in real time. It mostly waits, so it is a separate suite that can run beside others. Part of `make
/// test-long`.
@Suite("FrozenWorkerTests", .tier(.long), .serialized, .harness("frozen-worker"), .needsMachines)
struct FrozenWorkerTests {
    /// The wait that the manual promises, in seconds.
    private static let leastWait = 600.0

    @Test("a frozen worker is left alone for ten minutes, then replaced and fully removed")
    func frozenWorkerIsReplacedAfterTenMinutes() async throws {
        try await withHarness { harness in
            let store = harness.store("state")
            let cluster = TwoZoneCluster(store: store)
            // A single failure never puts the keeper on hold, even if it is the only worker.
            try await cluster.create(workers: 1)
            try await cluster.deploySteady(replicas: 1)
            let frozen = try unwrap(try await cluster.workers().first, "there is no worker")
            try await expectPod(on: frozen, cluster)
            let host = try await HostMachines(TwoZoneCluster.name, of: store)

            try await harness.withKeeper(store: store.path) { keeper in
                try await expectLogged("watching", by: keeper)
                try await host.withFrozen(frozen) { try await expectReplaced(frozen, by: keeper, cluster, host) }
            }
            try await cluster.expectSettled()
            try await store.slipway("delete", "cluster", TwoZoneCluster.name, "--yes").expect(0)
            try await EndToEndTests.expectNothing(host, harness)
        }
    }

    private func expectReplaced(_ frozen: String, by keeper: RunningProgram, _ cluster: TwoZoneCluster, _ host: HostMachines) async throws {
        let harness = cluster.harness
        let start = Date()
        let leaders = host.leaders()
        let (hung, repairing, done) = ("waiting: \(frozen) is hung", "repairing: replace \(frozen)", "watching: done: replace \(frozen)")
        func time(of words: String) throws -> Date {
            try unwrap(keeper.events.first { $0.message.hasPrefix(words) }, "the keeper's log has no '\(words)'").time
        }

        try await expectLogged(hung, by: keeper)
        let notReady = try await notReadySince(frozen, cluster)
        let seen = try time(of: hung)
        harness.say("from the freeze to a node that is not ready: \(text(notReady.timeIntervalSince(start)))")
        harness.say("from the freeze to a keeper that sees a hung machine: \(text(seen.timeIntervalSince(start)))")

        // On a busy host a check may fail, which restarts the ten minutes.
        _ = try await until(within: .seconds(1800), every: .seconds(5), "the keeper says '\(repairing)'") { () throws -> Bool? in
            try check(keeper.isRunning, "the keeper has exited")
            // List the machines before reading the log, because the keeper logs a repair before it starts it.
            let now = host.leaders()
            if keeper.errors.contains(repairing) { return true }
            try check(now == leaders, "the machines were \(leaders), and before any repair they are \(now)")
            return nil
        }
        let first = try unwrap(keeper.events.first { $0.kind != .message || $0.message.hasPrefix(repairing) }, "no repair is in the log")
        for (since, what) in [(notReady, "the node was not ready"), (seen, "it saw a hung machine")] {
            let waited: Double = first.time.timeIntervalSince(since)
            try check(waited >= Self.leastWait, "the keeper began \(text(waited)) after \(what)")
        }
        harness.say("from there to the repair: \(text(first.time.timeIntervalSince(seen)))")

        try await expectLogged(done, by: keeper)
        harness.say("the repair: \(text(try time(of: done).timeIntervalSince(first.time)))")
        let workers = try await cluster.workers()
        try check(workers.count == 1 && workers != [frozen], "the workers are \(workers)")
        try await expectPod(on: workers[0], cluster)
        harness.say("from the freeze to a pod that runs elsewhere: \(text(Date().timeIntervalSince(start)))")

        let processes: [String] = host.members().filter { $0.machine == frozen }.map { "process \($0.pid) (\($0.command))" }
        let left: [String] = processes + host.traces().filter { $0.contains(frozen) }
        try check(left.isEmpty, "of \(frozen) are left:\n\(left.joined(separator: "\n"))")
        let disk = "\(host.folder(in: harness))/machines/\(frozen)"
        try check(!FileManager.default.fileExists(atPath: disk), "\(disk) is left")
    }

    /// Returns when the node stopped being ready, according to its Ready condition.
    private func notReadySince(_ node: String, _ cluster: TwoZoneCluster) async throws -> Date {
        let path = #"jsonpath={range .status.conditions[?(@.type=="Ready")]}{.status} {.lastTransitionTime}{end}"#
        let words = try await cluster.kubectl("get", "node", node, "-o", path).split(separator: " ")
        try check(words.count == 2 && words[0] == "Unknown", "the condition Ready of \(node) is \(words)")
        return try Date(String(words[1]), strategy: .iso8601)
    }

    private func expectPod(on node: String, _ cluster: TwoZoneCluster) async throws {
        try await TwoZoneCluster.expectOnlyPod(on: node) {
            try await cluster.kubectl("get", "pods", "-o", TwoZoneCluster.podPlacementFormat)
        }
    }
}
