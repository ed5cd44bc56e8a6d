import ClusterModel
import Planning
import SimulatedCloud
import TestSupport
import Testing

@testable import Operations

/// Edits to an add-on's objects, from the warning to the reset.
@Suite struct AddonResetTests {
    private static let created: CreatedCluster = {
        var cluster = Fixtures.cluster()
        cluster.spec.addons = [AddonSpec(name: AddonSpec.dns)]
        return CreatedCluster(cluster)
    }()

    private func resetting(_ name: String = "dns") -> Consents {
        var overrides = Consents()
        overrides.resetsAddons = [name]
        return overrides
    }

    private func reset(_ harness: Harness, _ name: String = "dns", yes: Bool = true) async throws -> Plan {
        try await UpdateCluster(harness.context)("demo", yes: yes, consents: resetting(name)) { _ in }.plan
    }

    private func warnings(_ harness: Harness) async throws -> [ValidationReport.Warning] {
        try await ValidateCluster(harness.context)("demo").warnings.filter { $0.name == .edited }
    }

    private func emptyRole(_ harness: Harness) async throws { try await edit("ClusterRole/system:coredns", ["rules": []], harness) }

    private func changeSelector(_ harness: Harness) async throws {
        try await edit("Service/kube-system/kube-dns", ["spec": ["selector": ["k8s-app": "other"]]], harness)
    }

    private func edit(_ key: String, _ patch: JSONValue, _ harness: Harness) async throws {
        harness.simulator.network(try await harness.uid) { $0.objects[key] = $0.objects[key]?.merging(patch) }
    }

    @Test func editsAreReportedAndKeptUntilReset() async throws {
        try await Self.created.copy { harness in
            #expect(try await warnings(harness).isEmpty)
            try await emptyRole(harness)
            try await changeSelector(harness)
            let found = try await warnings(harness)
            #expect(
                found.map(\.cause) == [
                    "the ClusterRole system:coredns was edited, and differs from the add-on dns in .rules",
                    "the Service kube-system/kube-dns was edited, and differs from the add-on dns in .spec.selector.k8s-app",
                ])
            #expect(found.allSatisfy { $0.remedy.hasSuffix(": slipway update cluster demo --reset-addon dns --yes") })
            #expect(try await harness.update().plan.isEmpty)

            let preview = try await reset(harness, yes: false)
            #expect(preview.steps.map(\.id) == ["addon/dns#apply-addon"])
            #expect(preview.steps.first?.reason.old?.hasPrefix("edited ClusterRole system:coredns: .rules; Service") == true)
            #expect(try await warnings(harness).count == 2)

            _ = try await reset(harness)
            #expect(try await warnings(harness).isEmpty)
            #expect(try await reset(harness).isEmpty)
        }
    }

    @Test(arguments: [true, false]) func controlPlaneChecksDNSIfTheWorkerRefusesLogins(isBroken: Bool) async throws {
        try await Self.created.copy { harness in
            harness.simulator.machine(Harness.worker) { $0.hangs = true }
            harness.simulator.machine(Harness.controlPlaneNode) { $0.faults = isBroken ? [.staleDNS] : nil }
            let report = try await ValidateCluster(harness.context)("demo")
            let lookups = report.conditions.flatMap(\.problems).filter { $0.cause.hasPrefix("no name can be looked up") }
            #expect(!report.isHealthy && lookups.count == (isBroken ? 1 : 0), "\(report)")
        }
    }

    @Test func editExplainsAFailureAndTheResetEndsOnlyOnceDNSWorks() async throws {
        try await Self.created.copy { harness in
            try await changeSelector(harness)
            harness.simulator.machine(Harness.worker) { $0.faults = [.staleDNS] }
            let roots = try await ValidateCluster(harness.context)("demo").rootProblems
            #expect(roots.map(\.cause) == ["it fails, and was edited: Service kube-system/kube-dns in .spec.selector.k8s-app"])
            #expect(roots.first?.remedy.hasSuffix("--reset-addon dns --yes") == true)
            #expect(roots.first?.consequences.first?.cause.hasPrefix("no name can be looked up") == true)

            let error = try await expectError(.failed) { _ = try await reset(harness) }
            #expect(error.cause.hasPrefix("no name can be looked up"))
            harness.simulator.machine(Harness.worker) { $0.faults = nil }
            #expect(try await reset(harness).isEmpty)
        }
    }

    @Test func editDoesNotExplainADeletedObject() async throws {
        try await Self.created.copy { harness in
            try await changeSelector(harness)
            harness.simulator.network(try await harness.uid) { $0.objects["ClusterRole/system:coredns"] = nil }
            let roots = try await ValidateCluster(harness.context)("demo").rootProblems
            #expect(roots.map(\.remedy.text) == ["run: slipway update cluster demo --yes"])
        }
    }

    private func restartStamp(_ harness: Harness) async throws -> JSONValue? {
        let uid = try await harness.uid
        let deployment = harness.simulator.with { $0.networks[uid]?.objects["Deployment/kube-system/coredns"] }
        return deployment?["spec"]?["template"]?["metadata"]?["annotations"]?["slipway.dev/restarted-at"]
    }

    @Test func resetRestartsPodsOnlyForTheirConfiguration() async throws {
        try await Self.created.copy { harness in
            try await emptyRole(harness)
            _ = try await reset(harness)
            #expect(try await restartStamp(harness) == nil)
            try await edit("ConfigMap/kube-system/coredns", ["data": ["Corefile": "."]], harness)
            _ = try await reset(harness)
            let stamp = try #require(try await restartStamp(harness))
            #expect(try await warnings(harness).isEmpty)
            try await emptyRole(harness)
            _ = try await reset(harness)
            #expect(try await restartStamp(harness) == stamp)
        }
    }

    @Test(arguments: ["ServiceAccount/kube-system/coredns", "ClusterRole/system:coredns"])
    func podsAreRestartedIfTheirAccountWasDeleted(key: String) async throws {
        try await Self.created.copy { harness in
            let pod = PodObservation(
                namespace: "kube-system", name: "coredns-5d9-x", uid: "dns", node: Harness.worker, phase: "Running", isReady: true,
                podIP: nil, labels: ["pod-template-hash": "5d9"], controller: .init(kind: "ReplicaSet", name: "coredns-5d9"))
            harness.simulator.network(try await harness.uid) {
                $0.pods.append(pod)
                $0.objects[key] = nil
            }
            try await harness.update()
            let isRestarted = try await restartStamp(harness) != nil
            #expect(isRestarted == key.hasPrefix("ServiceAccount"))
        }
    }

    @Test func savedPlanResetsOnlyTheEditsThatWereReviewed() async throws {
        try await Self.created.copy { harness in
            let apply = ApplyPlan(harness.context)
            try await emptyRole(harness)
            let stale = try await apply.plan("demo", consents: resetting())
            try await changeSelector(harness)
            try await expectError(.refused) { _ = try await apply(stale, yes: true) { _ in } }
            let saved = try await apply.plan("demo", consents: resetting()).encoded()
            _ = try await apply(try PlanFile.decode(saved, from: "plan"), yes: true) { _ in }
            #expect(try await warnings(harness).isEmpty)
        }
    }

    @Test func unknownAddonIsAUsageError() async throws {
        try await Self.created.copy { harness in
            let error = try await expectError(.usage) { _ = try await reset(harness, "coredns") }
            #expect(error.hint == "choose one of: dns")
        }
    }
}
