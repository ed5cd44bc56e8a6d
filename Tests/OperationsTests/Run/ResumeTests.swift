import ClusterModel
import Engine
import Foundation
import PKI
import SimulatedCloud
import StateStore
import Synchronization
import TestSupport
import TestTiers
import Testing

@testable import Operations

/// Resuming runs that failed or were interrupted.
@Suite struct ResumeTests {
    /// Describes the final state, without the values that always differ between two clusters.
    private func outcome(_ harness: Harness) async throws -> [String] {
        let state = try await harness.state()
        let network = harness.simulator.with { $0.networks[state.uid] }
        let machines = harness.simulator.with { $0.machines.values.sorted { $0.record.name < $1.record.name } }
        var lines = machines.flatMap { machine in
            [
                "\(machine.record.name) \(machine.record.status) \(machine.record.address) etcd data \(machine.hasEtcdData)",
                "services \(machine.services.sorted { $0.key.rawValue < $1.key.rawValue }.map { "\($0.key) \($0.value)" })",
                "files \(machine.files.keys.sorted())",
            ]
        }
        for node in network?.nodes.sorted(by: { $0.name < $1.name }) ?? [] {
            lines.append("node \(node.name) \(node.podCIDR ?? "") \(node.labels.sorted { $0.key < $1.key }) \(node.taints)")
        }
        lines.append("routes \(network?.routes.sorted { $0.key < $1.key } ?? [])")
        lines.append(
            "objects \(network?.objects.keys.sorted() ?? []) tags \(network?.tags.keys.filter { $0 != Tag.appliedSerial }.sorted() ?? [])")
        lines.append("state \(state.machines.keys.sorted()) \(state.highWater.sorted { $0.key < $1.key }) \(state.etcd)")
        return lines.map { $0.replacing(state.uid, with: "UID") }
    }

    private static let total = Task {
        try await Harness.with { harness in
            _ = try await harness.create()
            return (changes: harness.simulator.changes.all.count, outcome: try await ResumeTests().outcome(harness))
        }
    }

    /// Every change from the n-th on fails, as if the process were killed just before the change, or just after it with the response lost.
    /// Rerunning the command must produce the same cluster.
    @Test(.tier(.sampled), arguments: [false, true]) func createResumesAfterFailureAtAnyChange(_ afterwards: Bool) async throws {
        let whole = try await ResumeTests.total.value
        #expect(whole.changes > 25)
        // For speed, each pass tries only some changes, from its own offset. The crash matrix kills a create at many more.
        for stop in stride(from: afterwards ? 4 : 1, through: whole.changes, by: TestDepth.isLong ? 6 : 12) {
            try await Harness.with { harness in
                let count = Mutex(0)
                harness.simulator.fail { _, isAfter in
                    let number = count.withLock { count in
                        if !isAfter { count += 1 }
                        return count
                    }
                    let isDead = afterwards ? number > stop || (number == stop && isAfter) : number >= stop
                    return isDead ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
                }
                do {
                    _ = try await harness.create()
                    Issue.record("create succeeded despite the failure at change \(stop)")
                } catch is RunFailure {}
                harness.simulator.fail(nil)
                _ = try await harness.create()
                #expect(try await outcome(harness) == whole.outcome, "stopped at change \(stop)")
                #expect(try await harness.validate() == [:], "stopped at change \(stop)")
            }
        }
    }

    /// The secrets were stored, but the network was never created.
    @Test func keysCanBeRotatedBeforeNetworkExists() async throws {
        try await Harness.with { harness in
            harness.simulator.fail { _, _ in SlipwayError(.failed, doing: "acting", cause: "killed") }
            await #expect(throws: RunFailure.self) { _ = try await harness.create() }
            harness.simulator.fail(nil)
            _ = try await RotateCluster(harness.context)("demo", [.loginKey], yes: true) { _ in }
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func failedDeleteResumes() async throws {
        for stop in 1...4 {
            try await Harness.withCluster { harness in
                let count = Mutex(0)
                harness.simulator.fail { _, isAfter in
                    let number = count.withLock { count in
                        if !isAfter { count += 1 }
                        return count
                    }
                    return number >= stop ? SlipwayError(.failed, doing: "acting", cause: "killed") : nil
                }
                do {
                    _ = try await harness.delete()
                    #expect(stop > 3, "there are three changes: two machines and the network")
                } catch is RunFailure {
                    #expect(try await harness.state().deleting)
                    try await expectError(.refused) { _ = try await harness.update() }
                    harness.simulator.fail(nil)
                    _ = try await harness.delete()
                }
                #expect(harness.simulator.isEmpty)
                #expect(try await harness.store.readState("demo") == nil)
            }
        }
    }

    @Test func interruptFinishesRunningStepsAndSuggestsRerun() async throws {
        try await Harness.with { harness in
            harness.events.watch { [interrupt = harness.interrupt] event in
                if event.kind == .stepDone, event.action == .createMachine { interrupt.request() }
            }
            let error = try await expectError(.tryAgain) { _ = try await harness.create() }
            #expect(error.hint?.contains("run the same command again") == true)
            #expect(harness.events.all.contains { $0.kind == .interrupted })
            try await harness.expectUnlocked()
            let state = try await harness.state()
            #expect(state.machines.values.contains { $0.providerID != nil }, "completed steps are recorded")
            let log = try await harness.store.runEvents("demo", run: try #require(try await harness.store.runs("demo").last))
            #expect(log.contains { $0.kind == .interrupted } && log.last?.kind == .runFinished)
        }
    }

    @Test func interruptBeforeStartChangesNothing() async throws {
        try await Harness.with { harness in
            harness.interrupt.request()
            try await expectError(.tryAgain) { _ = try await harness.create() }
            #expect(harness.simulator.isEmpty && harness.simulator.changes.all.isEmpty)
        }
    }

    @Test func failureReleasesLockAndIndependentStepsFinish() async throws {
        try await Harness.with { harness in
            harness.simulator.fail { what, isAfter in
                !isAfter && what.hasSuffix("createMachine \(Harness.worker)")
                    ? SlipwayError(.failed, doing: "creating it", cause: "no space") : nil
            }
            do {
                _ = try await harness.create()
                Issue.record("it did not fail")
            } catch let failure as RunFailure {
                #expect(failure.report.errors.count == 1)
                #expect(
                    failure.report.errors[0].address == Address(.machine, Harness.worker) && failure.report.errors[0].cause == "no space")
                #expect(!failure.report.skipped.isEmpty)
            }
            try await harness.expectUnlocked()
            let services = harness.simulator.with { $0.machines[Harness.controlPlaneNode]?.services }
            #expect(services?[.apiserver] == .active, "independent steps finish")
            harness.simulator.fail(nil)
            _ = try await harness.create()
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func transientErrorsAreRetried() async throws {
        try await Harness.with { harness in
            let failed = Mutex<Set<String>>([])
            // Every call fails once, except uploads: a step with many uploads would run out of retries.
            harness.simulator.fail { what, isAfter in
                guard !isAfter, !what.hasPrefix("upload") else { return nil }
                let isFirst = failed.withLock { $0.insert(what).inserted }
                return isFirst ? SlipwayError(.unreachable, doing: "acting", cause: "connection reset", retry: .transient) : nil
            }
            let result = try await harness.create()
            #expect(result.report?.errors.isEmpty == true)
            #expect(harness.events.all.contains { $0.kind == .stepRetry })
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func commandsAreRefusedWhileLockIsHeld() async throws {
        try await Harness.with { harness in
            let session = try await harness.store.lock(
                "demo", as: .current(operation: "update cluster demo", version: "0"), timeout: .zero, waiting: { _ in })
            for work in [{ _ = try await harness.create() }, { _ = try await harness.delete() }] as [@Sendable () async throws -> Void] {
                let error = try await expectError(.tryAgain) { try await work() }
                #expect(error.cause.contains("update cluster demo"), "the error names the lock holder: \(error.cause)")
            }
            #expect(harness.simulator.changes.all.isEmpty)
            await session.release()
            _ = try await harness.create()
        }
    }
}
