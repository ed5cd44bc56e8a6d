import Bootstrap
import ClusterModel
import Engine
import Planning
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

/// A command fails if its steps report success without their effect.
@Suite struct OutcomeTests {
    private static let old = KubernetesVersion(major: 1, minor: 35, patch: 6)
    private static let new = KubernetesVersion(major: 1, minor: 36, patch: 3)

    private static let hosts: CreatedCluster = {
        var cluster = Fixtures.cluster(workers: 3)
        cluster.spec.cloud.provider = .simulatedHosts
        cluster.spec.kubernetesVersion = old
        return CreatedCluster(cluster, provider: .simulatedHosts, versions: [old, new]) { harness in
            harness.simulator.network(try await harness.uid) { $0.pods = [] }
        }
    }()

    /// Runs a command, and changes the worker after the last step of each plan.
    private func expectFailure(
        _ harness: Harness, _ cause: String, undo: @escaping @Sendable (inout Simulator.Machine) -> Void, _ command: () async throws -> Void
    ) async throws {
        harness.events.watch { [simulator = harness.simulator] in if $0.kind == .runFinished { simulator.machine(Harness.worker, undo) } }
        let error = try await expectError(.failed, command)
        #expect(error.cause == "\(Harness.worker) \(cause)")
        harness.events.watch { _ in }
    }

    private func worker(_ harness: Harness) throws -> Simulator.Machine {
        try #require(harness.simulator.with { $0.machines[Harness.worker] })
    }

    @Test func resizeWithoutEffectFails() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.network(try await harness.uid) { $0.pods = [] }
            let before = try worker(harness).record.instanceType
            var spec = Fixtures.cluster()
            spec.spec.pools[0].instanceType = "local.medium"
            spec.spec.pools[0].update.strategy = .inPlace
            try await expectFailure(harness, "has the instance type \(before), not local.medium", undo: { $0.record.instanceType = before })
            {
                _ = try await RollCluster(harness.context)("demo", spec: spec, yes: true) { _ in }
            }
            _ = try await RollCluster(harness.context)("demo", yes: true) { _ in }
            #expect(try worker(harness).record.instanceType == "local.medium")
        }
    }

    @Test func upgradeWithoutEffectFails() async throws {
        try await Self.hosts.copy { harness in
            let before = try worker(harness).files[NodePaths.binariesVersion]
            try await expectFailure(
                harness, "has Kubernetes \(Self.old), not \(Self.new)", undo: { $0.files[NodePaths.binariesVersion] = before }
            ) {
                _ = try await UpgradeCluster(harness.context)("demo", yes: true) { _ in }
            }
        }
    }

    @Test func rollThatSkipsAnUnreachableHostFails() async throws {
        try await Self.hosts.copy { harness in
            harness.simulator.machine(Harness.worker) { machine in
                machine.hangs = true
                machine.record.isSilent = true
            }
            let error = try await expectError(.failed) { _ = try await UpgradeCluster(harness.context)("demo", yes: true) { _ in } }
            #expect(error.cause == "\(Harness.worker) was skipped (kubernetesVersion: \(Self.old) -> \(Self.new))")
        }
    }

    @Test func settingsWithoutEffectFail() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.machine(Harness.worker) { $0.specDigest = "older" }
            try await expectFailure(harness, "doesn't have the new settings", undo: { $0.specDigest = "older" }) {
                try await harness.update()
            }
            try await harness.update()
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func stopWithoutEffectFails() async throws {
        try await Harness.withCluster { harness in
            try await expectFailure(harness, "is running, not stopped", undo: { $0.record.status = .running }) {
                _ = try await StopCluster(harness.context)("demo", yes: true) { _ in }
            }
            _ = try await StopCluster(harness.context)("demo", yes: true) { _ in }
            #expect(try worker(harness).record.status == .stopped)
        }
    }

    @Test func startWithoutEffectFails() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.machine(Harness.worker) { $0.record.status = .stopped }
            try await expectFailure(harness, "is stopped, not running", undo: { $0.record.status = .stopped }) {
                _ = try await StartCluster(harness.context)("demo", yes: true) { _ in }
            }
        }
    }

    @Test func deleteThatLeavesAMachineFails() async throws {
        try await Harness.withCluster { harness in
            let left = try worker(harness)
            harness.events.watch { [simulator = harness.simulator] in
                if $0.kind == .runFinished { simulator.with { $0.machines[Harness.worker] = left } }
            }
            let error = try await expectError(.failed) { try await harness.delete() }
            #expect(error.cause == "the cloud still has \(Harness.worker)" && error.hint?.contains("--uid") == true)
        }
    }

    @Test func interruptedCheckIsNoSuccess() async throws {
        try await Harness.withCluster { harness in
            harness.events.watch { [simulator = harness.simulator, interrupt = harness.interrupt] event in
                guard event.kind == .runFinished else { return }
                simulator.machine(Harness.worker) { $0.record.status = .running }
                interrupt.request()
            }
            try await expectError(.tryAgain) { _ = try await StopCluster(harness.context)("demo", yes: true) { _ in } }
        }
    }
}
