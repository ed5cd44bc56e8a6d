import ClusterModel
import Engine
import Foundation
import SimulatedCloud
import StateStore
import Synchronization
import TestSupport
import Testing

@testable import Operations

@Suite struct CreateTests {
    @Test func previewStoresStateAndCreatesNothing() async throws {
        try await Harness.with { harness in
            var spec = Fixtures.cluster()
            spec.spec.kubernetesVersion = nil
            let shown = Mutex<Plan?>(nil)
            let result = try await CreateCluster(harness.context)(spec, yes: false) { plan in shown.withLock { $0 = plan } }
            #expect(result.report == nil && shown.withLock { $0 } == result.plan.located(on: "this machine") && !result.plan.isEmpty)
            #expect(harness.simulator.isEmpty && harness.simulator.changes.all.isEmpty && harness.simulator.scripts.all.isEmpty)
            let state = try await harness.state()
            #expect(state.desired.spec.kubernetesVersion == Fixtures.version, "the version is resolved once and stored")
            #expect(state.machines.isEmpty && state.network == nil && state.etcd == .none)
            #expect(try await harness.store.readSecrets("demo") == nil)
            #expect(!FileManager.default.fileExists(atPath: "\(harness.folder)/key"))
            #expect(try await harness.store.runs("demo").isEmpty)
            let uid = state.uid
            #expect(try await harness.create(spec, yes: false).plan == result.plan, "a second preview has the same plan")
            #expect(try await harness.uid == uid)
        }
    }

    @Test func failedPreflightStoresNothing() async throws {
        try await Harness.with { harness in
            var context = harness.context
            let cloud = FakeCloud { answers in
                answers.preflight = { _ in throw SlipwayError(.refused, doing: "checking the host", cause: "permission denied") }
            }
            context.infrastructure = { [simulator = harness.simulator] _ in
                Infrastructure(cloud: cloud, hosts: simulator, assets: { _, _ in simulator.assets }, connect: { simulator.connect($0) })
            }
            do {
                _ = try await CreateCluster(context)(Fixtures.cluster(), yes: true) { _ in }
                Issue.record("the cluster was created")
            } catch let error as SlipwayError {
                #expect(error.code == .refused)
            }
            let stored = try await harness.store.clusters()
            #expect(stored.isEmpty)
        }
    }

    @Test func previewShowsCloudWarnings() async throws {
        try await Harness.with { harness in
            var context = harness.context
            let cloud = FakeCloud { answers in
                answers.observe = { _ in CloudObservation() }
                answers.warnings = { ["\($0.name) is large"] }
            }
            context.infrastructure = { [simulator = harness.simulator] _ in
                Infrastructure(cloud: cloud, hosts: simulator, assets: { _, _ in simulator.assets }, connect: { simulator.connect($0) })
            }
            let result = try await CreateCluster(context)(Fixtures.cluster(), yes: false) { _ in }
            #expect(result.plan.warnings.contains("demo is large"))
        }
    }

    @Test func createIsIdempotent() async throws {
        try await Harness.with { harness in
            let result = try await harness.create()
            let report = try #require(result.report)
            #expect(report.errors.isEmpty && report.skipped.isEmpty && report.outcomes.count == result.plan.steps.count)
            let state = try await harness.state()
            #expect(state.etcd == .initialised(token: "demo-\(state.uid)"))
            #expect(Set(state.machines.keys) == [Harness.controlPlaneNode, Harness.worker])
            #expect(try await harness.validate() == [:])

            harness.simulator.changes.clear()
            let again = try await harness.create()
            #expect(again.plan.isEmpty && again.report == nil)
            #expect(try await harness.update().plan.isEmpty)
            #expect(harness.simulator.changes.all.isEmpty, "and nothing is touched")
        }
    }

    @Test func fourMachinesInTwoZones() async throws {
        try await Harness.with { harness in
            _ = try await harness.create(Fixtures.cluster(workers: 3, zones: ["local-a", "local-b"]))
            let state = try await harness.state()
            #expect(Set(state.machines.keys) == [Harness.controlPlaneNode, Harness.worker, "demo-nodes-b-2", "demo-nodes-a-3"])
            #expect(Set(state.machines.values.map(\.podCIDR)).count == 4)
            #expect(try await harness.validate() == [:])
        }
    }

    @Test func differentSpecIsRefusedWithDiff() async throws {
        try await Harness.withCluster { harness in
            let before = try await harness.state()
            let error = try await expectError(.exists) { _ = try await harness.create(Fixtures.cluster(workers: 3)) }
            #expect(error.cause.contains("spec.pools[nodes].count: 1 -> 3"))
            #expect(try await harness.state() == before)
            try await harness.expectUnlocked()
        }
    }

    @Test func editedSpecReplacesPreviewedOne() async throws {
        try await Harness.with { harness in
            for workers in [1, 3, 2] {
                let plan = try await harness.create(Fixtures.cluster(workers: workers), yes: false).plan
                #expect(plan.newMachines.count == 1 + workers)
                #expect(try await harness.state().desired == Fixtures.cluster(workers: workers))
            }
            #expect(harness.events.all.contains { $0.message.hasSuffix("only previewed: spec.pools[nodes].count: 3 -> 2") })
            _ = try await harness.create(Fixtures.cluster(workers: 1))
            #expect(try await harness.state().machines.count == 2)
            #expect(try await harness.validate() == [:])
        }
    }

    /// Covers a spec that a user stored on purpose, and one for which a run may have started creating resources.
    @Test(arguments: ["edited", "begun"]) func editedOrStartedClusterIsNotReplaced(by what: String) async throws {
        try await Harness.with { harness in
            _ = try await harness.create(yes: false)
            if what == "edited" {
                _ = try await ReplaceSpec(harness.context)(Fixtures.cluster(workers: 2))
            } else {
                let run = LockInfo.current(operation: "test", version: "0")
                try await harness.store.withLock("demo", as: run, timeout: .zero, waiting: { _ in }) { session in
                    _ = try await session.saveSecrets(["key": Secret("value")])
                }
            }
            let before = try await harness.state()
            try await expectError(.exists) { _ = try await harness.create(Fixtures.cluster(workers: 3)) }
            #expect(try await harness.state() == before)
        }
    }

    @Test func omittedVersionMatchesStoredSpec() async throws {
        try await Harness.with { harness in
            _ = try await harness.create(yes: false)
            var open = Fixtures.cluster()
            open.spec.kubernetesVersion = nil
            #expect(try await !harness.create(open, yes: false).plan.isEmpty)
        }
    }

    @Test func sourceWithoutVersionsLeavesNoState() async throws {
        try await Harness.with(simulator: Simulator(isIsolated: true, versions: [])) { harness in
            var spec = Fixtures.cluster()
            spec.spec.kubernetesVersion = nil
            try await expectError(.unreachable) { _ = try await harness.create(spec, yes: false) }
            #expect(try await harness.store.readState("demo") == nil)
            try await harness.expectUnlocked()
        }
    }

    @Test func keyCreationIsReportedOnce() async throws {
        try await Harness.with { harness in
            _ = try await harness.create()
            let told = harness.events.all.filter { $0.kind == .message && $0.message.contains("\(harness.folder)/key") }
            #expect(told.count == 1 && told[0].message.contains("back it up"))
        }
    }

    @Test func secretsDoNotLeakIntoPlansScriptsEventsOrLogs() async throws {
        try await Harness.with { harness in
            let result = try await harness.create()
            let stored = try #require(try await harness.store.readSecrets("demo"))
            let secrets = stored.values.map { $0.revealText() }
                // Certificates and other public parts may appear anywhere.
                .filter { $0.contains("PRIVATE KEY") || !$0.contains("-----") }
            #expect(secrets.count >= 4)
            let run = try #require(try await harness.store.runs("demo").first)
            let log = try await harness.store.runEvents("demo", run: run)
            let coder = JSONEncoder()
            let state = try coder.encode(try await harness.state())
            let places = [
                String(decoding: try coder.encode(result.plan), as: UTF8.self), harness.simulator.scripts.all.joined(separator: "\n"),
                String(decoding: try coder.encode(log), as: UTF8.self),
                String(decoding: try coder.encode(harness.events.all), as: UTF8.self),
                String(decoding: state, as: UTF8.self),
            ]
            for place in places {
                #expect(!place.contains("PRIVATE KEY"))
                for secret in secrets {
                    for line in secret.split(separator: "\n") where line.count > 30 && !line.hasPrefix("-----") {
                        #expect(!place.contains(line))
                    }
                }
            }
        }
    }

    @Test func runIsLogged() async throws {
        try await Harness.with { harness in
            let result = try await harness.create()
            let runs = try await harness.store.runs("demo")
            #expect(runs == ["20270115T080000000-create"])
            let log = try await harness.store.runEvents("demo", run: runs[0])
            #expect(log.first?.kind == .runStarted && log.last?.kind == .runFinished)
            #expect(log.count { $0.kind == .stepDone } == result.plan.steps.count)
            #expect(harness.events.all.count { $0.kind == .stepDone } == result.plan.steps.count, "the same stream")
        }
    }

    @Test func addonRemovedAfterPreviewIsNotCreated() async throws {
        try await Harness.with { harness in
            var first = Fixtures.cluster()
            first.spec.addons = [AddonSpec(name: "metrics")]
            try await harness.create(first, yes: false)
            try await harness.create()
            #expect(try await harness.state().desired == Fixtures.cluster())
        }
    }

    @Test func otherPodNetworkDoesNotInheritPolicyEnforcer() throws {
        var (stored, other) = (Fixtures.cluster(), Fixtures.cluster())
        stored.spec.addons = [AddonSpec.dns, AddonSpec.networkPolicies].map { AddonSpec(name: $0) }
        #expect(try other.merged(with: stored) == stored)
        other.spec.network.provider = .other
        #expect(try other.merged(with: stored).spec.addons == [AddonSpec(name: AddonSpec.dns)])
    }
}
