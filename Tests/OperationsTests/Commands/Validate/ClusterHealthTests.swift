import ClusterModel
import Drivers
import Engine
import Foundation
import PKI
import SimulatedCloud
import StateStore
import TestSupport
import Testing

@testable import Operations
@testable import Planning

/// Probes, warnings and the deep check, on a simulated cluster.
@Suite struct ClusterHealthTests {
    private static let webhookDown = #"Internal error occurred: failed calling webhook "policy.example.com": connection refused"#

    @Test(arguments: [
        (Simulator.HiddenFault.frozenScheduler, Harness.controlPlaneNode, "controllers"), (.unreachablePods, Harness.worker, "traffic"),
        (.noServiceRules, Harness.worker, "traffic"), (.closedKubeletPort, Harness.worker, "traffic"),
        (.unfilteredBridge, Harness.worker, "traffic"), (.restartingKubelet, Harness.worker, "services"),
        (.secondAPIAddress, Harness.worker, "api"),
    ])
    func hiddenFaultIsFoundWithoutChangingAnything(fault: Simulator.HiddenFault, machine: String, condition: String) async throws {
        try await Harness.withCluster { harness in
            harness.simulator.machine(machine) { $0.faults = [fault] }
            harness.simulator.changes.clear()
            let failed = try await harness.validate()
            #expect(Array(failed.keys) == [condition] && failed[condition]?.count == 1, "\(failed)")
            #expect(failed[condition]?.first?.contains(machine) == true)
            #expect(harness.simulator.changes.all.isEmpty)
        }
    }

    @Test func onlyWebhooksThatFailClosedNeedPods() async throws {
        try await Harness.withCluster { harness in
            func webhook(_ name: JSONValue, policy: JSONValue) -> JSONValue {
                [
                    "name": name, "failurePolicy": policy, "rules": [[:]],
                    "clientConfig": ["service": ["namespace": "default", "name": name]],
                ]
            }
            harness.simulator.network(try await harness.uid) { network in
                network.objects["Service/default/alive"] = [:]
                network.objects["MutatingWebhookConfiguration/mesh"] = [
                    "metadata": ["name": "mesh"],
                    "webhooks": [webhook("dead", policy: "Fail"), webhook("optional", policy: "Ignore"), webhook("alive", policy: "Fail")],
                ]
            }
            #expect(
                try await harness.validate() == [
                    "extensions": ["cluster/demo: the webhook dead refuses all requests: its Service default/dead has no ready pod"]
                ])
        }
    }

    // MARK: Warnings

    private func warnings(_ harness: Harness, spec: Cluster? = nil) async throws -> [String] {
        let report = try await ValidateCluster(harness.context)("demo", spec: spec)
        #expect(report.isHealthy, "\(report)")
        return report.warnings.filter { ![.singleZone, .release].contains($0.name) }.map { "\($0.name): \($0.cause)" }
    }

    @Test func warningsOnlyFailAStrictCheck() async throws {
        try await Harness.withCluster { harness in
            let report = try await ValidateCluster(harness.context)("demo")
            #expect(report.isHealthy && report.warnings.map(\.name) == [.release])
            let strict = try await ValidateCluster(harness.context, isStrict: true)("demo")
            #expect(!strict.isHealthy && strict.conditions.filter { !$0.passed }.map(\.name) == [.warnings])
        }
    }

    @Test func outdatedMachinesAndRemovedPoolsArePending() async throws {
        try await Harness.withCluster { harness in
            var spec = Fixtures.cluster()
            spec.spec.pools[0].instanceType = "local.medium"
            #expect(try await warnings(harness, spec: spec).first?.hasPrefix("pending-roll: pool nodes has 1 outdated machine") == true)
            spec.spec.pools = []
            let report = try await ValidateCluster(harness.context)("demo", spec: spec)
            #expect(report.warnings.contains { $0.cause == "pool nodes isn't in the spec, but still has 1 machine" })
        }
    }

    @Test func interruptedRotationIsReportedUntilFinished() async throws {
        try await Harness.withCluster { harness in
            harness.events.watch { if $0.kind == .runFinished { harness.interrupt.request() } }
            _ = try? await RotateCluster(harness.context)("demo", [.encryptionKey], yes: true) { _ in }
            let later = harness.other(store: "state")
            try await later.update()
            #expect(try await warnings(later) == ["unfinished: a rotation didn't finish, so the old keys are still valid"])
            _ = try await RotateCluster(later.context)("demo", [], yes: true) { _ in }
            #expect(try await warnings(later) == [])
        }
    }

    @Test func blockingBudgetWarningNamesAffectedMachine() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.network(try await harness.uid) { network in
                network.deploy("database", replicas: 1, minAvailable: 1)
                network.deploy("web", replicas: 2, minAvailable: 1)
            }
            #expect(
                try await warnings(harness) == [
                    "budget: the PodDisruptionBudget default/database allows no eviction, so the next rolling update will stop at \(Harness.worker)"
                ])
        }
    }

    @Test func admissionPolicyAndPendingLoadBalancerAreWarnings() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.network(try await harness.uid) { network in
                network.podRefusal = #"admission webhook "labels" denied the request: team is missing"#
                network.objects["Service/shop/web"] = ["metadata": ["namespace": "shop", "name": "web"], "spec": ["type": "LoadBalancer"]]
            }
            #expect(try await warnings(harness).map { $0.prefix { $0 != ":" } } == ["pending", "admission"])
        }
    }

    @Test func oldBackupIsAWarning() async throws {
        try await Harness.withCluster { harness in
            let state = try await harness.state()
            func names(ageInDays: Double) -> [String] {
                var history = HealthWarnings.History()
                history.lastBackup = harness.clock.now - ageInDays * 86_400
                return HealthWarnings(
                    desired: state.desired, state: state,
                    observation: Observation(cloud: CloudObservation(network: nil, machines: [], routes: [:])),
                    probes: Probes(), history: history, now: harness.clock.now
                ).all.map(\.name.rawValue)
            }
            #expect(!names(ageInDays: 6).contains("backup") && names(ageInDays: 8).contains("backup"))
        }
    }

    @Test func remedyIsToWaitWhileCommandRuns() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.network(try await harness.uid) { $0.nodes[1].unschedulable = true }
            let report = try await harness.context.locked("demo", "rolling-update") { _ in
                try await ValidateCluster(harness.context)("demo")
            }
            #expect(report.warnings.first?.cause.hasPrefix("'rolling-update cluster demo' is running") == true)
            #expect(report.conditions.flatMap(\.problems).map(\.remedy.text).map { $0.hasSuffix("--wait 10m") } == [true])
        }
    }

    @Test func faultThatBlocksARunningCommandKeepsItsRemedy() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.machine(Harness.controlPlaneNode) { $0.faults = [.frozenScheduler] }
            let report = try await harness.context.locked("demo", "rolling-update") { _ in
                try await ValidateCluster(harness.context)("demo")
            }
            #expect(report.conditions.flatMap(\.problems).map { $0.remedy.hasSuffix("systemctl restart kube-scheduler") } == [true])
        }
    }

    @Test func interruptedRollIsAWarningUntilItIsResumed() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.network(try await harness.uid) { $0.pods = [] }
            harness.events.watch { if $0.kind == .stepStarted { harness.interrupt.request() } }
            _ = try? await roll(harness)
            let later = harness.other(store: "state")
            let report = try await ValidateCluster(later.context)("demo")
            #expect(report.warnings.first?.cause.hasPrefix("the last command, 'rolling-update', didn't finish") == true, "\(report)")
            try await roll(later)
            #expect(try await warnings(later) == [])
        }
    }

    // MARK: Rounds

    @Test func failureResetsPassCount() async throws {
        try await Harness.withCluster { harness in
            let log = CallLog()
            let report = try await ValidateCluster(harness.context).waiting(
                "demo", timeout: .seconds(600), count: 3,
                passed: { round in
                    log.add("\(round)")
                    if log.all.count == 2 { harness.simulator.machine(Harness.worker) { $0.faults = [.noServiceRules] } }
                },
                changed: { _ in
                    log.add("failed")
                    harness.simulator.machine(Harness.worker) { $0.faults = nil }
                })
            #expect(report.isHealthy && log.all == ["1", "2", "failed", "1", "2"])
        }
    }

    // MARK: Deep check

    private func testObjects(_ harness: Harness) -> [String] {
        harness.simulator.with { $0.networks.values.flatMap(\.objects.keys) }.filter { $0.contains("slipway-validate") }
    }

    @Test(arguments: [("Delete", true), ("Retain", false)])
    func deepCheckDeletesItsObjectsAndLeavesNoVolume(policy: String, claims: Bool) async throws {
        try await Harness.withCluster { harness in
            harness.simulator.network(try await harness.uid) {
                $0.objects["StorageClass/fast"] = [
                    "metadata": ["annotations": ["storageclass.kubernetes.io/is-default-class": "true"]], "reclaimPolicy": .string(policy),
                ]
            }
            let report = try await ValidateCluster(harness.context, isDeep: true)("demo")
            #expect(report.isHealthy && report.conditions.last?.name == .deep, "\(report)")
            #expect(harness.simulator.changes.all("api apply PersistentVolumeClaim").isEmpty != claims)
            #expect(testObjects(harness) == [])
        }
    }

    @Test func deepCheckFindsPoolThatStartsNoPod() async throws {
        try await Harness.withCluster { harness in
            let state = try await harness.state()
            harness.simulator.network(state.uid) { $0.nodes[1].unschedulable = true }
            let clients = ClusterClients(
                try harness.context.infrastructure(state.place), secrets: try await harness.store.readSecrets("demo"),
                run: harness.clock.context)
            let check = DeepCheck(
                clients: clients, access: try await clients.api.access(state), state: state, run: harness.clock.context, say: { _ in })
            let report = try await check.adding(to: ValidationReport(cluster: "demo", isHealthy: true, conditions: []))
            #expect(report.conditions.flatMap(\.problems).map(\.cause) == ["a test pod in pool nodes didn't start"])
            #expect(testObjects(harness) == [])
        }
    }

    // MARK: Rolling updates

    private func roll(_ harness: Harness, workers: Int = 1, consents: Consents = Consents()) async throws {
        var spec = Fixtures.cluster(workers: workers)
        spec.spec.pools[0].instanceType = "local.medium"
        _ = try await RollCluster(harness.context)("demo", spec: spec, options: .init(consents: consents), yes: true) { _ in }
    }

    private func expectStop(_ harness: Harness, workers: Int = 1, keeping machine: String, because cause: String) async throws {
        let error = await #expect(throws: (any Error).self) { try await roll(harness, workers: workers) }
        #expect(String(describing: error).contains(cause), "\(String(describing: error))")
        let pods = harness.simulator.with { $0.networks.values.flatMap(\.pods) }
        #expect(pods.contains { $0.node == machine && $0.isReady })
    }

    @Test(arguments: [true, false]) func rollEvictsNoPodThatCannotBeRescheduled(isSchedulerFrozen: Bool) async throws {
        try await Harness.withCluster { harness in
            if isSchedulerFrozen {
                harness.simulator.machine(Harness.controlPlaneNode) { $0.faults = [.frozenScheduler] }
            } else {
                harness.simulator.network(try await harness.uid) { $0.podRefusal = Self.webhookDown }
            }
            try await expectStop(harness, keeping: Harness.worker, because: isSchedulerFrozen ? "kube-scheduler" : "no pod can be created")
            var forced = Consents()
            forced.isForced = true
            try await roll(harness, consents: forced)
            #expect(try await harness.state().machines[Harness.worker] == nil)
        }
    }

    @Test func schedulerWithoutPermissionsFailsValidationAndStopsARoll() async throws {
        try await Harness.withCluster { harness in
            harness.simulator.network(try await harness.uid) { $0.unauthorizedUsers = ["system:kube-scheduler"] }
            let cause = "kube-scheduler has lost its permissions, so no pod gets a node: system:kube-scheduler may not watch pods"
            #expect(try await harness.validate() == ["controllers": ["cluster/demo: \(cause)"]])
            try await expectStop(harness, keeping: Harness.worker, because: cause)
        }
    }

    private static let two = CreatedCluster(Fixtures.cluster(workers: 2))

    /// The plan validates only the first replacement, so the fault goes on the second one.
    @Test(arguments: [Simulator.HiddenFault.unreachablePods, .noServiceRules, .closedKubeletPort])
    func rollKeepsMachineWhoseReplacementIsBroken(fault: Simulator.HiddenFault) async throws {
        try await Self.two.copy { harness in
            let successor = "demo-nodes-a-4"
            harness.events.watch { _ in harness.simulator.with { $0.machines[successor]?.faults = [fault] } }
            try await expectStop(harness, workers: 2, keeping: "demo-nodes-a-2", because: "node/\(successor)")
        }
    }

    @Test func rollWaitsForDaemonSetThatWasReadyOnOldMachine() async throws {
        try await Harness.withCluster { harness in
            func pod(on node: String, isReady: Bool) -> PodObservation {
                PodObservation(
                    namespace: "ingress", name: "proxy-\(node)", uid: node, node: node, phase: "Running", isReady: isReady, podIP: nil,
                    labels: [:], controller: .init(kind: "DaemonSet", name: "proxy"))
            }
            harness.simulator.network(try await harness.uid) {
                $0.pods += [pod(on: Harness.worker, isReady: true), pod(on: "demo-nodes-a-2", isReady: false)]
                // Otherwise the guard for applications would stop the roll first.
                $0.pods.append(pod(on: Harness.controlPlaneNode, isReady: true))
            }
            try await expectStop(harness, keeping: Harness.worker, because: "this DaemonSet pod isn't ready on demo-nodes-a-2")
        }
    }
}
