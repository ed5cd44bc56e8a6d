import ClusterModel
import Engine
import Foundation
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations

/// Ctrl-C during a wait stops the run at once without a failure, and the same command resumes it.
@Suite(.timeLimit(.minutes(20))) struct InterruptTests {
    /// A wait that would never finish without an interrupt.
    struct Wait: Sendable, CustomTestStringConvertible {
        var testDescription: String
        var action: Action.Name
        /// The progress message of the waiting step.
        var progressMessage: String
        var provider = CloudProvider.local
        var addons: [AddonSpec]?
        /// Called after each change, to cause the wait.
        var damage: @Sendable (Simulator, _ change: String) -> Void
        /// Undoes the damage, as the passing of time would.
        var fix: @Sendable (Simulator) -> Void = { _ in }
    }

    private static let node = Harness.controlPlaneNode

    private static let waits = [
        Wait(
            testDescription: "a machine that boots", action: .connect, progressMessage: "no answer from",
            damage: { simulator, change in
                if change == "createMachine \(Harness.worker)" { simulator.machine(Harness.worker) { $0.hangs = true } }
            }, fix: { $0.machine(Harness.worker) { $0.hangs = false } }),
        Wait(
            testDescription: "a service that is not healthy", action: .startServices, progressMessage: "waiting for kube-apiserver",
            damage: { simulator, change in
                if change.contains("start --no-block"), change.contains("kube-apiserver") {
                    simulator.machine(node) { $0.healthyAt[.apiserver] = .distantFuture }
                }
            }, fix: { $0.machine(node) { $0.healthyAt = [:] } }),
        Wait(
            testDescription: "a route", action: .admitNode, progressMessage: "does not reach its pods yet",
            damage: { simulator, change in
                guard change == "setRoute \(Harness.worker)" else { return }
                simulator.with { contents in
                    for uid in contents.networks.keys { contents.networks[uid]?.routes = [:] }
                }
            }),
        Wait(
            testDescription: "a load balancer", action: .startServices,
            progressMessage: "waiting for the API endpoint to route to the machine",
            provider: .aws,
            damage: { simulator, change in
                guard change == "joinEndpoint \(node)" else { return }
                simulator.with { contents in
                    for uid in contents.networks.keys { contents.networks[uid]?.endpointMachines = [] }
                }
            }),
        Wait(
            testDescription: "the pods of an add-on", action: .applyAddon, progressMessage: "0 of 2 pods are ready",
            addons: [AddonSpec(name: AddonSpec.dns)],
            damage: { simulator, change in
                guard change == "api apply Deployment/coredns" else { return }
                simulator.with { contents in
                    for uid in contents.networks.keys {
                        guard var object = contents.networks[uid]?.objects["Deployment/kube-system/coredns"]?.members else { continue }
                        object["status"] = ["updatedReplicas": 2, "availableReplicas": 0]
                        contents.networks[uid]?.objects["Deployment/kube-system/coredns"] = .object(object)
                    }
                }
            }),
    ]

    @Test(arguments: waits) func interruptStopsWaitAndSameCommandResumes(_ wait: Wait) async throws {
        try await Harness.with(simulator: Simulator(provider: wait.provider, isIsolated: true)) { harness in
            var cluster = Fixtures.cluster()
            if wait.provider == .aws { cluster.spec.cloud = CloudSpec(provider: .aws, aws: AWSCloudSpec(region: "eu-central-1")) }
            cluster.spec.addons = wait.addons
            harness.simulator.fail { [simulator = harness.simulator] change, isCreated in
                if isCreated { wait.damage(simulator, change) }
                return nil
            }
            harness.events.watch { [interrupt = harness.interrupt] event in
                if event.kind == .stepProgress, event.action == wait.action, event.message.contains(wait.progressMessage) {
                    interrupt.request()
                }
            }
            let error = try await expectError(.tryAgain) { try await harness.create(cluster) }
            #expect(error.hint?.contains("run the same command again") == true)
            let events = harness.events.all
            #expect(events.contains { $0.kind == .stepSkipped && $0.action == wait.action })
            #expect(!events.contains { $0.kind == .stepFailed }, "\(events.filter { $0.kind == .stepFailed })")
            try await harness.expectUnlocked()
            harness.simulator.fail(nil)
            wait.fix(harness.simulator)
            _ = try await CreateCluster(harness.uninterrupted)(cluster, yes: true) { _ in }
            #expect(try await harness.validate() == [:])
            #expect(try await UpdateCluster(harness.uninterrupted)("demo", yes: false) { _ in }.plan.isEmpty)
        }
    }

    @Test func interruptCancelsWaitForLock() async throws {
        try await Harness.withCluster { harness in
            let other = try await harness.store.lock(
                "demo", as: .current(operation: "update cluster demo", version: "0"), timeout: .zero, waiting: { _ in })
            var context = harness.context
            context.lockTimeout = .seconds(600)
            harness.events.watch { [interrupt = harness.interrupt] event in
                if event.message.contains("waiting for the lock") { interrupt.request() }
            }
            await #expect(throws: CancellationError.self) {
                try await Interrupt.$current.withValue(harness.interrupt) { [context] in
                    _ = try await UpdateCluster(context)("demo", yes: true) { _ in }
                }
            }
            await other.release()
            try await harness.expectUnlocked()
        }
    }

    /// Machines that accept a call and never respond.
    private struct HangingHosts: HostAccess {
        let asked: @Sendable () -> Void

        private func wait() async throws -> Never {
            asked()
            while true { try await Task.sleep(for: .seconds(3600)) }
        }

        func run(_ script: HostScript, on host: HostEndpoint, input: [UInt8], timeout: Duration) async throws -> HostResult {
            try await wait()
        }
        func upload(_ content: HostFileContent, to path: String, mode: UInt16, on host: HostEndpoint, timeout: Duration) async throws {
            try await wait()
        }
        func close() async {}
    }

    @Test func interruptCancelsObservationOfHungMachines() async throws {
        try await Harness.withCluster { harness in
            var context = harness.context
            context.infrastructure = { [simulator = harness.simulator, interrupt = harness.interrupt] _ in
                Infrastructure(
                    cloud: simulator, hosts: HangingHosts { interrupt.request() }, assets: { _, _ in simulator.assets },
                    connect: { simulator.connect($0) })
            }
            await #expect(throws: CancellationError.self) {
                try await Interrupt.$current.withValue(harness.interrupt) { [context] in
                    _ = try await ValidateCluster(context).waiting("demo", timeout: .seconds(600)) { _ in }
                }
            }
        }
    }

    private static func hang(requesting interrupt: Interrupt) async throws {
        interrupt.request()
        try await Task.sleep(for: .seconds(3600))
    }

    @Test(arguments: ["create", "preview", "delete", "get"]) func interruptCancelsCallsToHungCloud(verb: String) async throws {
        try await Harness.withCluster { harness in
            let (simulator, interrupt) = (harness.simulator, harness.interrupt)
            let cloud = FakeCloud { answers in
                answers.provider = .hosts
                answers.preflight = { _ in try await Self.hang(requesting: interrupt) }
                answers.clusters = {
                    try await Self.hang(requesting: interrupt)
                    return []
                }
                answers.observe = { identity in
                    try await Self.hang(requesting: interrupt)
                    return try await simulator.observe(identity)
                }
            }
            let context = OperationContext(
                run: harness.clock.context, store: harness.store,
                infrastructure: { _ in
                    Infrastructure(cloud: cloud, hosts: simulator, assets: { _, _ in simulator.assets }, connect: { simulator.connect($0) })
                }, interrupt: interrupt)
            await #expect(throws: CancellationError.self) {
                try await Interrupt.$current.withValue(interrupt) { try await Self.perform(verb, in: context) }
            }
            let stored = try? await harness.store.readState("other")
            #expect(stored == nil)
        }
    }

    private static func perform(_ verb: String, in context: OperationContext) async throws {
        var other = Fixtures.cluster()
        other.metadata.name = "other"
        switch verb {
        case "delete": _ = try await DeleteCluster(context)("demo", lostAt: other.spec.place, yes: true) { _ in }
        case "get": _ = try await Inspect(context).machines("demo")
        default: _ = try await CreateCluster(context)(other, yes: verb == "create") { _ in }
        }
    }

    @Test func interruptDoesNotCancelReadInsideStep() async throws {
        let interrupt = Interrupt()
        interrupt.request()
        let cloud = FencedCloud(base: FakeCloud { answers in answers.clusters = { [] } })
        let found: [ClusterFootprint] = try await Interrupt.$current.withValue(interrupt) {
            try await Plan.$running.withValue(Plan(intent: .update, cluster: Fixtures.state.identity, steps: [])) {
                try await cloud.clusters()
            }
        }
        #expect(found.isEmpty)
    }
}

extension Harness {
    /// A context with a fresh interrupt, for commands that follow an interrupted one.
    var uninterrupted: OperationContext {
        var context = context
        context.interrupt = Interrupt()
        return context
    }
}
